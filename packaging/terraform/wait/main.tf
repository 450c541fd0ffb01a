# Waits once, with kubectl, until a new cluster is ready.
#
# A resource whose creation fails is replaced by the next apply. If the cluster's own resource waited, a slow site could
# therefore have its hosts reset.
terraform {
  required_version = ">= 1.7"
}

variable "cluster" {
  description = "The output `id` of the cluster's module."
  type        = string
}

variable "kubeconfig" {
  description = "The path of a kubeconfig whose current context is the hub."
  type        = string
}

variable "timeout" {
  description = "How long to wait, such as 90s or 2h."
  type        = string
  default     = "1h"
}

resource "terraform_data" "ready" {
  triggers_replace = var.cluster

  provisioner "local-exec" {
    interpreter = [
      "kubectl", "wait", "--for=condition=Ready", "--timeout=${var.timeout}",
      "--kubeconfig=${pathexpand(var.kubeconfig)}", "--namespace=${dirname(var.cluster)}",
    ]
    command = "edgecluster/${basename(var.cluster)}"
  }
}
