# A cluster. Destroying or replacing it resets its hosts, and deletes the machines that a provider has created.
terraform {
  required_version = ">= 1.7"
  required_providers {
    kubernetes = { source = "hashicorp/kubernetes", version = "~> 3.1" }
  }
}

variable "namespace" {
  description = "The project."
  type        = string
  default     = "default"
}

variable "name" {
  description = "The name of the EdgeCluster."
  type        = string
}

variable "labels" {
  description = "The labels of the EdgeCluster."
  type        = map(string)
  default     = {}
}

# An object type would drop misspelt attributes.
variable "spec" {
  description = "The spec of the EdgeCluster, as in docs/reference/api.md."
  type        = any

  validation {
    condition     = !can(var.spec.update.timeZoneRule)
    error_message = "Remove spec.update.timeZoneRule: the hub derives it from timeZone."
  }
}

variable "credentials" {
  description = "The entries of the Secret that spec.infrastructure.credentialsFrom names. If empty, it has to exist."
  type        = map(string)
  default     = {}
  sensitive   = true
}

resource "kubernetes_secret_v1" "credentials" {
  count = nonsensitive(length(var.credentials) > 0) ? 1 : 0
  data  = var.credentials

  metadata {
    name      = var.spec.infrastructure.credentialsFrom.name
    namespace = var.namespace
  }

  lifecycle {
    precondition {
      condition     = can(var.spec.infrastructure.credentialsFrom.name)
      error_message = "Name a Secret in spec.infrastructure.credentialsFrom, or remove credentials."
    }
  }
}

locals {
  # The provider needs one type for all values of a map. The hub reads numbers and booleans from text.
  # The test for null also makes the whole map unknown if one value is: the provider cannot plan a partly known map.
  variables = {
    for key, values in var.spec : key => { for name, value in values : name => tostring(value) if value != null }
    if key == "variables" && values != null
  }

  # The provider fails if a change makes the hub fill in a field that was absent, and spec.update is often added later.
  # So this repeats the hub's defaults, and gives timeZoneRule a placeholder, which the hub replaces.
  update = {
    for key, policy in var.spec : key => merge(
      { drainTimeout = "15m", validateTimeout = "10m", validateLimit = "1h" },
      { for name, value in policy : name => value if value != null },
      { for name, zone in policy : "timeZoneRule" => zone if name == "timeZone" && zone != null },
    ) if key == "update" && policy != null
  }

  # The same for a pool that gets `autoscaling = {}`.
  pools = {
    for key, pools in var.spec : key => [
      for pool in pools : merge(pool, {
        for name, value in pool : name => merge({ scaleDownAfter = "10m" }, value)
        if name == "autoscaling" && value != null
      })
    ] if key == "pools" && pools != null
  }

  # Another placeholder: the hub records who made approvals automatic.
  approver = {
    for key, policy in local.update : "annotations" => { "corbel.dev/approved-by" = "" }
    if try(policy.approval, null) == "Automatic"
  }
}

resource "kubernetes_manifest" "this" {
  manifest = {
    apiVersion = "corbel.dev/v1alpha1"
    kind       = "EdgeCluster"
    metadata   = merge({ name = var.name, namespace = var.namespace, labels = var.labels }, local.approver)
    spec       = merge(var.spec, local.variables, local.update, local.pools)
  }
  computed_fields = ["metadata.annotations", "metadata.labels", "metadata.finalizers", "spec.update.timeZoneRule"]

  # Deleting the machines takes the credentials.
  depends_on = [kubernetes_secret_v1.credentials]

  # Otherwise, fields of an imported object could not change.
  field_manager {
    force_conflicts = true
  }

  timeouts {
    delete = "1h"
  }
}

module "known_fields" {
  source = "../known-fields"
  given  = merge(var.spec, local.variables)
  kept   = kubernetes_manifest.this.object.spec
}

output "id" {
  description = "NAMESPACE/NAME, once the hub has the cluster."
  value       = "${var.namespace}/${var.name}"
  depends_on  = [kubernetes_manifest.this]
}
