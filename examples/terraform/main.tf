# The cluster of ../site.yaml, its profiles, and a token for its hosts. See docs/how-to/use-gitops.md#use-terraform.
terraform {
  required_providers {
    kubernetes = { source = "hashicorp/kubernetes" }
  }
}

variable "kubeconfig" {
  description = "The path of the hub's kubeconfig."
  type        = string
}

variable "namespace" {
  description = "The project."
  type        = string
  default     = "default"
}

variable "token_expires" {
  description = "Until when hosts can register, such as 2030-01-31T00:00:00Z."
  type        = string
}

provider "kubernetes" {
  config_path = var.kubeconfig
}

locals {
  profiles = ["infrastructure", "core-add-ons", "vm-migration"]
}

module "profile" {
  source   = "../../packaging/terraform/profile"
  for_each = toset(local.profiles)

  namespace = var.namespace
  name      = each.key
  spec      = yamldecode(file("${path.module}/../profiles/${each.key}.yaml")).spec
}

module "token" {
  source = "../../packaging/terraform/registration-token"

  namespace = var.namespace
  spec      = { expires = var.token_expires, maxUses = 3, clusterName = "shop-1", hostLabels = { site = "shop-1" } }
}

module "cluster" {
  source = "../../packaging/terraform/cluster"

  namespace = var.namespace
  name      = "shop-1"
  spec = {
    profiles  = [for name in local.profiles : module.profile[name].reference]
    variables = { loadBalancerAddresses = "192.0.2.100-192.0.2.120" }
    network   = { controlPlaneEndpoint = { host = "192.0.2.10" } }
    pools     = [{ name = "control-plane", role = "control-plane", hosts = ["host-1", "host-2", "host-3"] }]
  }
}

output "token" {
  description = "The token with which the three hosts register."
  value       = module.token.token
  sensitive   = true
}
