# For the other modules. The provider refuses most unknown fields, but drops those within lists without a warning.
variable "given" {
  description = "A spec as the user wrote it."
  type        = any
}

variable "kept" {
  description = "The same spec as the provider has planned it."
  type        = any
}

locals {
  # The objects and lists that are not empty, down to the deepest: spec.layers.0.readyToProceed.0.object.
  # The language has no recursion.
  depth0 = [{ path = "spec", given = var.given, kept = var.kept }]
  depth1 = flatten([for node in local.depth0 : [
    for key, kept in node.kept : { path = "${node.path}.${key}", given = node.given[key], kept = kept }
    if kept != null && can([for item in node.given[key] : true][0])
  ]])
  depth2 = flatten([for node in local.depth1 : [
    for key, kept in node.kept : { path = "${node.path}.${key}", given = node.given[key], kept = kept }
    if kept != null && can([for item in node.given[key] : true][0])
  ]])
  depth3 = flatten([for node in local.depth2 : [
    for key, kept in node.kept : { path = "${node.path}.${key}", given = node.given[key], kept = kept }
    if kept != null && can([for item in node.given[key] : true][0])
  ]])
  depth4 = flatten([for node in local.depth3 : [
    for key, kept in node.kept : { path = "${node.path}.${key}", given = node.given[key], kept = kept }
    if kept != null && can([for item in node.given[key] : true][0])
  ]])
  depth5 = flatten([for node in local.depth4 : [
    for key, kept in node.kept : { path = "${node.path}.${key}", given = node.given[key], kept = kept }
    if kept != null && can([for item in node.given[key] : true][0])
  ]])

  dropped = flatten([
    for node in flatten([local.depth1, local.depth2, local.depth3, local.depth4, local.depth5]) : [
      for key, _ in node.given : "${node.path}.${key}" if !contains([for name, _ in node.kept : name], key)
    ]
  ])
}

output "dropped" {
  description = "The unknown fields. The plan fails if there are any."
  value       = local.dropped

  precondition {
    condition     = length(local.dropped) == 0
    error_message = "Unknown fields: ${join(", ", local.dropped)}. docs/reference/api.md lists those that exist."
  }
}
