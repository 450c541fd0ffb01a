// The kinds are views of JSON values, and nobody can use one without the other.
@_exported public import APICore
