import APIMachinery
import CorbelAPI
import ResourceClient

extension ClientCheck {
    static let writes: [ClientCheck] = [
        ClientCheck("a name can be used only once") { session in
            try await session.create("a")
            try await expectError("create", .alreadyExists) { try await session.create("a") }
        },
        ClientCheck("generateName generates a name") { session in
            var object = session.configMap("")
            object.json["metadata", "name"] = nil
            object.json["metadata", "generateName"] = "made-"
            let created = try await session.client.create(object, session.options)
            let isGenerated = created.name.hasPrefix("made-") && created.name.count == 10
            try expect("the name", isGenerated, "made- and five characters", seen: created.name)
        },
        ClientCheck("the name of a role may contain characters that have a meaning in URLs") { session in
            let key = Role.key(namespace: session.namespace, name: "who? #1 & all: 100")
            let role = Role(namespace: key.namespace, name: key.name)
            _ = try await session.client.create(role, by: ClientSession.manager)
            try expect("the name", try await session.client.get(key).name, is: key.name)
        },
        ClientCheck("an object in a missing namespace is rejected") { session in
            var object = session.configMap("a")
            object.namespace = session.namespace + "-missing"
            try await expectError("create", .notFound) { [object] in
                try await session.client.create(object, session.options)
            }
        },
        ClientCheck("an invalid object is rejected with the name of its field") { session in
            var host = EdgeHost(namespace: session.namespace, name: "a")
            host.json["spec", "approved"] = "perhaps"
            let error = try await expectError("create", .invalid) { [host] in
                try await session.client.create(host, by: ClientSession.manager)
            }
            try expect("the fields", error.causes.map(\.field), is: ["spec.approved"])
        },
        ClientCheck("an update of the current revision succeeds, and of any other is a conflict") { session in
            let created = try await session.create("a", ["k": "1"])
            var changed = created
            changed.json["data", "k"] = "2"
            let updated = try await session.client.update(changed, subresource: nil, session.options)
            try expect("the data", updated.json["data"], is: ["k": "2"])
            changed.json["data", "k"] = "3"
            try await expectError("update", .conflict) { [changed] in
                try await session.client.update(changed, subresource: nil, session.options)
            }
            try expect("get", try await session.client.get(session.key("a")), is: updated)
        },
        ClientCheck("an update without changes keeps the revision") { session in
            let created = try await session.create("a", ["k": "1"])
            let updated = try await session.client.update(created, subresource: nil, session.options)
            try expect("the object", updated, is: created)
        },
        ClientCheck("updating a missing object fails with NotFound") { session in
            try await expectError("update", .notFound) {
                try await session.client.update(session.configMap("a"), subresource: nil, session.options)
            }
        },
        ClientCheck("status and spec are written separately", status),
        ClientCheck("a write to scale changes only the number of replicas", scale),
        ClientCheck("a dry run returns the object without storing it") { session in
            var options = session.options
            options.isDryRun = true
            let response = try await session.client.create(session.configMap("a"), options)
            try expect("the name", response.name, is: "a")
            try await expectError("get", .notFound) { try await session.client.get(session.key("a")) }
        },
        ClientCheck("unknown fields are preserved where the schema allows them") { session in
            var host = EdgeHost(namespace: session.namespace, name: "a")
            host.json["spec", "consumerRef"] = ["name": "c", "future": ["x": 1.5]]
            let created = try await session.client.create(host, by: ClientSession.manager)
            try expect("the field", created.json["spec", "consumerRef", "future"], is: ["x": 1.5])
        },
    ]

    private static func status(_ session: ClientSession) async throws {
        var host = try await session.edgeHost("a")
        host.json["status", "address"] = "10.0.0.1"
        host.json["spec", "maintenance"] = true
        let afterStatus = try await session.client.updateStatus(host, by: ClientSession.manager)
        try expect("the address", afterStatus.address, is: "10.0.0.1")
        try expect("the spec", afterStatus.json["spec", "maintenance"], is: nil)
        try expect("the generation", afterStatus.generation, is: 1)
        host = afterStatus
        host.json["status", "address"] = "10.0.0.2"
        host.json["spec", "maintenance"] = true
        let afterSpec = try await session.client.update(host, by: ClientSession.manager)
        try expect("the address", afterSpec.address, is: "10.0.0.1")
        try expect("the spec", afterSpec.json["spec", "maintenance"], is: true)
        try expect("the generation", afterSpec.generation, is: 2)
    }

    private static func scale(_ session: ClientSession) async throws {
        var controlPlane = EdgeControlPlane(namespace: session.namespace, name: "cp")
        controlPlane.json["spec"] = ["replicas": 1, "version": "v1.33.0"]
        let created = try await session.client.create(controlPlane, by: ClientSession.manager)
        let key = created.key
        let patch: JSONValue = ["metadata": ["labels": ["no": "way"]], "spec": ["replicas": 3, "version": "v9.9.9"]]
        let response = try await session.client.patch(key, .merge, patch, subresource: .scale, session.options)
        try expect("the kind of the response", response.kind, is: "Scale")
        try expect("its replicas", response.spec["replicas"], is: 3)
        let after = try await session.client.get(key)
        try expect("the replicas", after.spec["replicas"], is: 3)
        try expect("the version", after.spec["version"], is: "v1.33.0")
        try expect("the labels", after.labels, is: [:])
    }
}
