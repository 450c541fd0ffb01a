import Digests
import Effects
import EffectsLinux
import PKI
import TestSupport
import Testing

@Suite("The public test vectors of age")
struct AgeVectorTests {
    private static let archive =
        "/" + #filePath.split(separator: "/").dropLast(2).joined(separator: "/") + "/Vectors/age.tar.gz"

    @Test("Exactly the valid files decrypt, to their payload")
    func agreesWithVectors() async throws {
        try await ScratchDirectory.with { directory in
            _ = try await SubprocessRunner().run(Command("tar", ["-xzf", Self.archive, "-C", directory]))
            let names = try await LinuxFiles().list(directory).map(\.name)
            #expect(names.count == 64)
            for name in names {
                let vector = try await LinuxFiles().read("\(directory)/\(name)", limit: 1 << 20)
                let gap = try #require(vector.firstRange(of: Array("\n\n".utf8)))
                let fields = String(decoding: vector[..<gap.lowerBound], as: UTF8.self)
                var decryptor = AgeDecryptor(.identity(try #require(AgeIdentity(fields))))
                let plain = try? decryptor.update(Array(vector[gap.upperBound...])) + decryptor.finish()
                #expect((plain != nil) == fields.contains("expect: success"), "\(name)")
                if let plain { #expect(fields.contains("payload: " + SHA256Digest.hexadecimal(of: plain)), "\(name)") }
            }
        }
    }
}
