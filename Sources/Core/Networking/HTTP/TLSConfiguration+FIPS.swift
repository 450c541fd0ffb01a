import Glibc
public import NIOSSL

extension TLSConfiguration {
    /// Whether the kernel is in FIPS mode, or the environment has `CORBEL_FIPS=1`.
    private static let isFIPSMode: Bool = {
        if let value = getenv("CORBEL_FIPS"), String(cString: value) == "1" { return true }
        guard let file = fopen("/proc/sys/crypto/fips_enabled", "re") else { return false }
        defer { fclose(file) }
        return fgetc(file) == Int32(UInt8(ascii: "1"))
    }()

    /// In FIPS mode, leaves only algorithms that NIST SP 800-52r2 approves. Every client and server calls it.
    public mutating func restrictInFIPSMode() {
        guard Self.isFIPSMode else { return }
        // NIOSSL cannot remove ChaCha20 from TLS 1.3.
        maximumTLSVersion = .tlsv12
        cipherSuites =
            "ECDHE-ECDSA-AES128-GCM-SHA256:ECDHE-RSA-AES128-GCM-SHA256:"
            + "ECDHE-ECDSA-AES256-GCM-SHA384:ECDHE-RSA-AES256-GCM-SHA384"
        curves = [.secp256r1, .secp384r1]
        let signatures: [SignatureAlgorithm] = [
            .ecdsaSecp256R1Sha256, .ecdsaSecp384R1Sha384, .rsaPssRsaeSha256, .rsaPssRsaeSha384, .rsaPssRsaeSha512,
            .rsaPkcs1Sha256, .rsaPkcs1Sha384, .rsaPkcs1Sha512,
        ]
        signingSignatureAlgorithms = signatures
        verifySignatureAlgorithms = signatures
    }
}
