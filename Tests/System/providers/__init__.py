"""The servers for `make provider-test`: docs/reference/providers.md."""
