import CorbelAPI
import Testing
import VolumeBackups

/// The lines are from restic 0.18.1, without the fields that are not read. The scenario `volume-backups` runs it.
struct ResticTests {
    @Test func listsTheNewestFirst() throws {
        let old = #"{"time":"2027-01-04T01:57:16.904237643Z","short_id":"bd425e0d","tags":["consistency=Quiesced"]}"#
        let new = #"{"time":"2027-01-04T03:00:00.1+01:00","short_id":"0a1b2c3d","summary":{"total_bytes_processed":3}}"#
        let points = try #require(Restic.points(in: "a warning\n[\(old),\(new)]\n"))
        #expect(
            points.map { "\($0.id) \($0.consistency.rawValue) \($0.bytes)" } == [
                "0a1b2c3d Inconsistent 3", "bd425e0d Quiesced 0",
            ])
        #expect(Restic.points(in: "[]") == [])
        #expect(Restic.points(in: "[\(old),") == nil)
    }

    @Test func takesNoCommandsFromALog() {
        #expect(Restic.copyID(in: #"{"message_type":"summary","snapshot_id":"e64e3c53"}"#) == "e64e3c53")
        #expect(Restic.copyID(in: #"{"snapshot_id":"1; rm -r /data"}"#) == nil)
        #expect(Restic.points(in: #"[{"short_id":"$(reboot)"}]"#) == [])
    }

    @Test func explainsFailures() {
        let fatal = #"{"message_type":"exit_error","code":12,"message":"Fatal: wrong password or no key found"}"#
        #expect(Restic.failure(in: fatal + "\n") == "wrong password or no key found")
        let file = #"{"message_type":"error","error":{"message":"input/output error"},"item":"volume/a"}"#
        #expect(Restic.failure(in: "\(file)\n\(fatal)") == "volume/a: input/output error")
        #expect(Restic.failure(in: "Fatal: Access Denied\nIs there a repository?\ns3:x") == "Access Denied")
    }

    @Test func readsProgress() {
        #expect(Restic.percent(in: #"{"message_type":"status","total_bytes":200,"bytes_done":50}"#) == 25)
        #expect(
            Restic.percent(in: #"{"message_type":"status","total_bytes":4,"bytes_restored":1,"bytes_skipped":1}"#) == 50
        )
        #expect(Restic.percent(in: #"{"message_type":"status","total_bytes":0}"#) == nil)
    }
}
