"""A system that is built with `--fips`. Debian's kernel has the mode, though nobody has validated it."""

from .images import FIPS

HANDSHAKE = "openssl s_client -connect 127.0.0.1:5080 {} < /dev/null 2>&1 | grep -o 'Cipher is .*'"
APPROVED, UNAPPROVED = "ECDHE-ECDSA-AES128-GCM-SHA256", "ECDHE-ECDSA-CHACHA20-POLY1305"


def test_kernel_and_agent_are_in_fips_mode(site):
    with site.host("fips") as host:

        def accepts(cipher: str) -> bool:
            return cipher in host.machine.run(HANDSHAKE.format(f"-tls1_2 -cipher {cipher}"))

        host.start()
        assert accepts(UNAPPROVED)
        host.set_system(site.system(FIPS))
        host.expect("True")
        host.assert_committed("B", FIPS)
        assert host.machine.run("cat /proc/sys/crypto/fips_enabled") == "1\n"
        assert accepts(APPROVED) and not accepts(UNAPPROVED)
        assert host.machine.warnings() == []
