import APIMachinery
import CorbelAPI
import Testing

@Suite("OpenAPI 2")
struct OpenAPI2Tests {
    static let document = OpenAPI.version2(of: [
        OpenAPI.document(for: GroupVersion("example.dev", "v1"), definitions: [Widget.builtIn])
    ])

    static let model = document["definitions", "io.k8s.api.example.v1.Widget"]

    private func property(_ name: String) -> JSONValue? {
        Self.model?["properties", "spec", "properties"]?[name]
    }

    @Test("A model has its group, version and kind, and the merge strategies of its lists")
    func modelHasKindAndMergeStrategies() {
        #expect(
            Self.model?["x-kubernetes-group-version-kind"] == [
                ["group": "example.dev", "version": "v1", "kind": "Widget"]
            ])
        #expect(property("ports")?["x-kubernetes-patch-merge-key"] == "name")
        #expect(property("ports")?["x-kubernetes-patch-strategy"] == "merge")
        #expect(property("tags")?["x-kubernetes-patch-strategy"] == "merge")
        #expect(property("args")?["x-kubernetes-patch-strategy"] == nil)
        let metadata = Self.model?["properties", "metadata"]
        #expect(metadata?["$ref"] == "#/definitions/io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta")
        #expect(metadata?["allOf"] == nil && metadata?["default"] == nil)
    }

    @Test("Fields that older clients would misread have no type", arguments: ["size", "note", "extra"])
    func ambiguousFieldsHaveNoType(name: String) {
        #expect(property(name) != nil && property(name)?["type"] == nil)
        #expect(property(name)?["anyOf"] == nil && property(name)?["nullable"] == nil)
    }

    @Test("The patch operation itself lists its parameters and body, where kubectl looks for dryRun")
    func patchListsItsParameters() {
        let patch = Self.document["paths", OpenAPITests.object, "patch"]
        let parameters = patch?["parameters"]?.arrayValue ?? []
        #expect(parameters.first { $0["name"] == "dryRun" }?["type"] == "string")
        #expect(parameters.last?["in"] == "body")
        #expect(patch?["consumes"]?.stringList?.contains("application/strategic-merge-patch+json") == true)
        #expect(patch?["responses", "default", "schema", "$ref"] != nil && patch?["requestBody"] == nil)
    }

    @Test("Protobuf fields have the numbers that their message defines")
    func encodesProtobufFieldNumbers() {
        let document: JSONValue = [
            "swagger": "2.0", "info": ["title": "T", "version": "v1"], "definitions": ["A": ["type": "string"]],
        ]
        let info: [UInt8] = [0x12, 7, 0x0A, 1] + "T".utf8 + [0x12, 2] + "v1".utf8
        let schema: [UInt8] = [0x12, 11, 0xB2, 1, 8, 0x0A, 6] + "string".utf8
        let definitions: [UInt8] = [0x4A, 18, 0x0A, 16, 0x0A, 1] + "A".utf8 + schema
        #expect(OpenAPI.protobuf(document) == [0x0A, 3] + "2.0".utf8 + info + [0x42, 0] + definitions)
    }
}
