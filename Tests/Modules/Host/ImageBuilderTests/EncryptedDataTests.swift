import Effects
import EffectsLinux
import TestSupport
import Testing

@Suite("Encrypted data")
struct EncryptedDataTests {
    @Test("Without a TPM device, locking fails if the firmware reports a TPM", arguments: [true, false])
    func locksReportedTPM(isReported: Bool) async throws {
        let table = isReported ? "/dev/null" : "/missing"
        let edits = "s,/dev/tpmrm0,/missing,; s,modprobe,true,; s,/sys/firmware/acpi/tables/TPM2,\(table),"
        let script = packageDirectory + "/Sources/Host/ImageBuilder/Assets/encrypted-data"
        let command = Command("sh", ["-c", #"sed "$0" "$1" | sh -s lock"#, edits, script])
        let result = try await SubprocessRunner().run(command)
        #expect(result.isSuccess != isReported)
    }
}
