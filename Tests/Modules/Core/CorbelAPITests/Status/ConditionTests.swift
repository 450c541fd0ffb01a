import CorbelAPI
import Testing

@Suite("Conditions")
struct ConditionTests {
    private static let first = Timestamp(seconds: 1_000)
    private static let later = Timestamp(seconds: 2_000)

    private static func ready(_ status: Condition.Status, reason: String = "Because") -> Condition {
        Condition(.ready, status, reason: ConditionReason(reason), message: "a sentence", observedGeneration: 2)
    }

    @Test("The transition time changes only with the status")
    func transitionTimeFollowsStatus() {
        var object = Unstructured(json: [:])
        object.set(Self.ready(.isTrue), now: Self.first)
        #expect(object.condition(.ready)?.lastTransitionTime == Self.first)
        object.set(Self.ready(.isTrue, reason: "Other"), now: Self.later)
        #expect(object.condition(.ready)?.lastTransitionTime == Self.first)
        #expect(object.condition(.ready)?.reason == "Other")
        object.set(Self.ready(.isFalse), now: Self.later)
        #expect(object.condition(.ready)?.lastTransitionTime == Self.later)
        object.set(Self.ready(.unknown), now: Self.later + .seconds(1))
        #expect(object.condition(.ready)?.lastTransitionTime == Self.later + .seconds(1))
        #expect(object.conditions.count == 1)
    }

    @Test("The transition time is the current time, whatever the new condition contains")
    func ownTime() {
        var object = Unstructured(json: [:])
        var condition = Self.ready(.isTrue)
        condition.lastTransitionTime = Timestamp(seconds: 5)
        object.set(condition, now: Self.first)
        #expect(object.condition(.ready)?.lastTransitionTime == Self.first)
    }

    @Test("A missing transition time is added")
    func missingTime() {
        var object = Unstructured(json: ["status": ["conditions": [["type": "Ready", "status": "True"]]]])
        object.set(Self.ready(.isTrue), now: Self.later)
        #expect(object.condition(.ready)?.lastTransitionTime == Self.later)
    }

    @Test("Setting a condition keeps unknown fields and other conditions")
    func unknownFields() {
        let other: JSONValue = ["type": "Other", "status": "Odd", "extra": [1]]
        var object = Unstructured(json: [
            "status": ["phase": "x", "conditions": [other, ["type": "Ready", "status": "False", "severity": "Info"]]]
        ])
        object.set(Self.ready(.isTrue), now: Self.first)
        #expect(
            object.json == [
                "status": [
                    "phase": "x",
                    "conditions": [
                        other,
                        [
                            "type": "Ready", "status": "True", "reason": "Because", "message": "a sentence",
                            "lastTransitionTime": "1970-01-01T00:16:40Z", "observedGeneration": 2, "severity": "Info",
                        ],
                    ],
                ]
            ])
    }

    @Test("Setting a condition again changes nothing")
    func settingIsIdempotent() {
        var object = Unstructured(json: [:])
        object.set(Self.ready(.isTrue), now: Self.first)
        let before = object
        object.set(Self.ready(.isTrue), now: Self.later)
        #expect(object == before)
    }

    @Test("Incomplete conditions are read as far as possible")
    func readsIncompleteConditions() {
        let object = Unstructured(json: [
            "status": ["conditions": ["text", ["status": "True"], ["type": "A"], ["type": "B", "status": "True"]]]
        ])
        #expect(object.conditions.map(\.type.rawValue) == ["A", "B"])
        #expect(object.condition(ConditionType("A")) == Condition(ConditionType("A"), .unknown, reason: ""))
        #expect(object.condition(ConditionType("C")) == nil)
        #expect(
            object.isTrue(ConditionType("B")) && !object.isTrue(ConditionType("A"))
                && !object.isTrue(ConditionType("C")))
    }

    @Test("A condition is removed by its type")
    func removesConditionByType() {
        var object = Unstructured(json: [:])
        object.removeCondition(.ready)
        #expect(object.json == [:])
        object.set(Self.ready(.isTrue), now: Self.first)
        object.set(Condition(ConditionType("Other"), .isTrue, reason: "R"), now: Self.first)
        object.removeCondition(.ready)
        #expect(object.conditions.map(\.type.rawValue) == ["Other"])
    }

    @Test("A status can be created from a Boolean")
    func createsStatusFromBoolean() {
        #expect([true, false].map { Condition.Status($0).rawValue } == ["True", "False"])
    }
}
