import CorbelAPI
import Profiles
import Revisions
import Testing

@Suite("Reverted edits of profiles")
struct RevertedEditTests {
    private func layer(_ name: String, _ values: String = "", pack: String = "1.0.0") -> JSONValue {
        ["name": .string(name), "pack": ["name": .string(name), "version": .string(pack)], "values": .string(values)]
    }

    private func profile(_ layers: JSONValue..., version: String = "1.0.0") -> ClusterProfile {
        var profile = ClusterProfile(namespace: "default", name: "shop")
        profile.spec = ["version": .string(version), "layers": .array(layers)]
        return profile
    }

    @Test(
        "An edit of values is undone, and a later edit of other fields, or of the same ones, stays",
        arguments: [
            ("a: 1\nb: bad\nc: 3\n", "a: 1\nb: 2\nc: 3\n"), ("a: 9\nb: bad\nc: 3\n", "a: 9\nb: 2\nc: 3\n"),
            ("z: 0\na: 1\nb: bad\nc: 3\nd: 4\n", "a: 1\nb: 2\nc: 3\nd: 4\nz: 0\n"),
            ("a: 1\nb: fixed\nc: 3\n", "a: 1\nb: fixed\nc: 3\n"), ("a: 1\nc: 3\n", "a: 1\nc: 3\n"),
        ])
    func undoesValues(later: String, expected: String) throws {
        let good = profile(layer("till", "a: 1\nb: 2\nc: 3\n"))
        let edit = try #require(RevertedEdit(from: good, to: profile(layer("till", "a: 1\nb: bad\nc: 3\n"))))
        let undone = [edit].undone(in: profile(layer("till", later), layer("new"), version: "1.1.0"))
        #expect(undone == profile(layer("till", expected), layer("new"), version: "1.1.0"))
    }

    @Test(
        "Reverted fields stay out in any format, and changes beside them apply",
        arguments: [
            ("{till: {mode: 'x'}, scanner: {image: \"bad\"}} # tidy", "till: {}\n"),
            ("till:\n  mode: fixed\nscanner:\n  image: bad\n", "till:\n  mode: fixed\n"),
            ("till:\n  mode: x\nscanner:\n  image: bad\n  replicas: 2\n", "scanner:\n  replicas: 2\ntill: {}\n"),
            (
                "a: {{ .corbel.var.a }}\nb: '{{ .corbel.var.b | default \"c\" }}'\ntill: {mode: x}\n",
                "a: {{ .corbel.var.a }}\nb: \"{{ .corbel.var.b | default \"c\" }}\"\ntill: {}\n"
            ),
        ])
    func undoesFields(later: String, expected: String) throws {
        let bad = profile(layer("till", "till:\n  mode: x\nscanner:\n  image: bad\n"))
        let edit = try #require(RevertedEdit(from: profile(layer("till", "till: {}\n")), to: bad))
        #expect([edit].undone(in: profile(layer("till", later))).layers[0].json["values"] == .string(expected))
    }

    @Test("An added layer stays out, and a removed one stays in its place")
    func undoesLayers() throws {
        let good = profile(layer("a"), layer("b"), layer("c"))
        let edit = try #require(RevertedEdit(from: good, to: profile(layer("a"), layer("c"), layer("d"))))
        let later = profile(layer("a", pack: "2.0.0"), layer("c"), layer("d"))
        #expect([edit].undone(in: later) == profile(layer("a", pack: "2.0.0"), layer("b"), layer("c")))
        #expect([edit].warning(about: good) == nil && [edit].warning(about: later) != nil)
    }

    @Test("A pack's version and its values are undone only together, and not in the version that is named again")
    func keepsPackWithValues() throws {
        let good = layer("till", "old: 1")
        let bad = layer("till", "new: 1", pack: "2.0.0")
        let edit = try #require(RevertedEdit(from: profile(good), to: profile(bad, version: "1.1.0")))
        #expect([edit].undone(in: profile(bad, version: "1.2.0")) == profile(good, version: "1.2.0"))
        for kept in [profile(bad, version: "1.1.0"), profile(layer("till", "new: 1", pack: "2.0.1"), version: "1.2.0")]
        {
            #expect([edit].undone(in: kept) == kept)
        }
    }
}
