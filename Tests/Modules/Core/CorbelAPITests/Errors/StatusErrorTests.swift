import CorbelAPI
import Testing

@Suite("StatusError")
struct StatusErrorTests {
    @Test("An error survives a round trip through its Status object", arguments: StatusError.Reason.allCases)
    func roundTrip(reason: StatusError.Reason) {
        let full = StatusError(
            reason, "why", causes: [.init(reason: "FieldValueInvalid", message: "no", field: "spec.a[0]")],
            group: "corbel.dev", kind: "packs", name: "a", retryAfter: .seconds(7))
        let bare = StatusError(reason, "why")
        #expect(StatusError(json: full.json) == full)
        #expect(StatusError(json: bare.json) == bare)
        #expect(bare.json["code"]?.intValue == reason.code)
        #expect(bare.json["details"] == nil)
    }

    @Test("The Status object has the format that kubectl reads")
    func encodesStatusObject() {
        let error = StatusError.notFound(GroupResource("corbel.dev", "packs"), "a")
        #expect(
            error.json == [
                "apiVersion": "v1", "kind": "Status", "metadata": [:], "status": "Failure", "reason": "NotFound",
                "code": 404, "message": "packs.corbel.dev \"a\" not found",
                "details": ["group": "corbel.dev", "kind": "packs", "name": "a"],
            ])
    }

    @Test(
        "The time to retry after is rounded up to whole seconds, and at least one",
        arguments: [(.zero, 1), (.milliseconds(1), 1), (.seconds(2), 2), (.milliseconds(2_001), 3)] as [(Duration, Int)]
    )
    func retryAfter(duration: Duration, seconds: Int) {
        let json = StatusError(.tooManyRequests, "later", retryAfter: duration).json
        #expect(json["details", "retryAfterSeconds"]?.intValue == seconds)
    }

    @Test(
        "The time to retry after is at most a day, whatever a server sends",
        arguments: [(Int.max, 86_400), (Int.min, 0), (60, 60)])
    func boundedRetry(given: Int, seconds: Int) {
        let error = StatusError(json: ["code": 429, "details": ["retryAfterSeconds": JSONValue(given)]])
        #expect(error.retryAfter == .seconds(seconds))
    }

    @Test(
        "A missing or unknown reason is derived from the code",
        arguments: [
            (400, .badRequest), (401, .unauthorized), (403, .forbidden), (404, .notFound), (405, .methodNotAllowed),
            (406, .notAcceptable), (409, .conflict), (410, .gone), (413, .requestEntityTooLarge),
            (415, .unsupportedMediaType), (418, .badRequest), (422, .invalid), (429, .tooManyRequests),
            (500, .internalError), (502, .internalError), (503, .serviceUnavailable), (504, .timeout),
        ] as [(Int, StatusError.Reason)])
    func unknownReason(code: Int, reason: StatusError.Reason) {
        #expect(StatusError(json: ["code": JSONValue(code)]).reason == reason)
        #expect(StatusError(json: ["code": JSONValue(code), "reason": "NewReason"]).reason == reason)
    }

    @Test("A response that is not a Status is an internal error")
    func noStatus() {
        for json: JSONValue in [[:], .null, "text", ["code": "404"]] {
            let error = StatusError(json: json)
            #expect(error.reason == .internalError)
            #expect(error.message == "the server returned 500 without a message")
        }
    }

    @Test("An error is transient if it may pass without a change to the request")
    func classifiesTransientErrors() {
        let transient = StatusError.Reason.allCases.filter { StatusError($0, "").isTransient }
        #expect(transient == [.tooManyRequests, .internalError, .serviceUnavailable, .timeout])
    }

    @Test("An error for invalid fields names each of them")
    func invalidFields() {
        let problems = [
            FieldError.required("spec.type"), .invalid("spec.pools[0].name", "A", "must be lower-case"),
        ]
        let kind = GroupKind("corbel.dev", "EdgeCluster")
        let one = StatusError.invalid(kind, "a", [problems[0]])
        let both = StatusError.invalid(kind, "a", problems)
        let text = #"spec.type: Required value, spec.pools[0].name: Invalid value: "A": must be lower-case"#
        #expect(one.message == #"EdgeCluster.corbel.dev "a" is invalid: spec.type: Required value"#)
        #expect(both.message == #"EdgeCluster.corbel.dev "a" is invalid: ["# + text + "]")
        #expect(both.causes.map(\.field) == ["spec.type", "spec.pools[0].name"])
        #expect(both.causes.map(\.reason) == ["FieldValueRequired", "FieldValueInvalid"])
    }

    @Test("Long values are truncated")
    func truncatesLongValues() {
        let error = FieldError.invalid("spec.values", JSONValue(String(repeating: "x", count: 100)), "is too odd")
        #expect(
            error.description
                == #"spec.values: Invalid value: ""# + String(repeating: "x", count: 76) + "...: is too odd")
    }
}
