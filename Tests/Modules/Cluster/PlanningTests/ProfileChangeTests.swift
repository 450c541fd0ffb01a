import CorbelAPI
import Planning
import Testing

@Suite("Profile changes")
struct ProfileChangeTests {
    @Test("Nothing but the version of the profile changes")
    func patchChangesOnlyVersion() {
        var cluster = EdgeCluster(namespace: "default", name: "a")
        func profiles(_ version: JSONValue) -> JSONValue {
            [["name": "apps", "version": "1.0.0"], ["name": "base", "version": version, "later": true]]
        }
        cluster.spec = ["profiles": profiles("1.0.0"), "paused": false]
        let expected: JSONValue = ["spec": ["profiles": profiles("1.1.0")]]
        #expect(ProfileChange(profile: "base", version: "1.1.0").patch(cluster) == expected)
        #expect(ProfileChange(profile: "base", version: "1.0.0").patch(cluster) == nil)
        #expect(ProfileChange(profile: "other", version: "1.1.0").patch(cluster) == nil)
    }
}
