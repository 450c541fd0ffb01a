import CorbelAPI
import Effects
import EffectsLinux
import KubeClient
import OCI
import ResourceClient
import Testing

@testable import CLI

@Suite("corbel image kubernetes, agent and diff")
struct ImageBuildTests {
    /// Small fake programs, since the real ones take 200 MB. The lab builds its images from the real ones.
    private static let sources = #"""
        mkdir programs images clashing unnamed
        for name in kubectl etcd etcdctl etcdutl; do echo '#!/bin/sh' > programs/$name; done
        printf '#!/bin/sh\necho Kubernetes v1.33.6\n' > programs/kubelet
        printf '#!/bin/sh\n[ $1 = version ] && echo v1.33.6 || echo k8s.example/pause:3.10 k8s.example/etcd:3\n' \
            > programs/kubeadm
        cp -r programs partial; touch partial/containerd
        archive() {
            printf %s "$2" > image.json
            echo "[{\"Config\": \"image.json\", \"RepoTags\": $3}]" > manifest.json
            tar -cf "$1" manifest.json image.json
        }
        archive images/1.tar one '["k8s.example/pause:3.10", "busybox:1", "calico/node:v3", "registry:5000/own:1"]'
        archive clashing/1.tar one '["busybox:1"]'
        archive clashing/2.tar two '["busybox:1"]'
        archive unnamed/1.tar one null
        openssl genpkey -algorithm ed25519 -out a.key
        """#

    /// Programs that state a version as an agent does. The scenario `self-upgrade` uses the real agent.
    private static let agents = #"""
        agent() {
            printf '#!/bin/sh\necho %s\n' "'{\"version\": \"$2\", \"capabilities\": [$3]}'" > $1
            chmod +x $1
        }
        agent first 0.1.0 '"AgentImages"'
        agent second 0.1.1 '"AgentImages"'
        agent old 0.0.9
        echo text > text
        openssl genpkey -algorithm ed25519 -out a.key
        """#

    private static func shell(_ script: String, at hub: TestHub) async throws -> String {
        let result = try await SubprocessRunner().run(Command("sh", ["-ec", script], workingDirectory: hub.directory))
        try #require(result.isSuccess, "\(result.failureReason)")
        return String(decoding: result.output, as: UTF8.self)
    }

    private static func image(_ options: String, at hub: TestHub) async throws -> CommandLineRun {
        let words = options.split(separator: " ").map { String($0) }
        return try await CommandLineRun(["image"] + words, in: hub.directory)
    }

    @Test("An image is built and pushed with its pack, and mistakes are refused")
    func kubernetes() async throws {
        try await TestHub.run { hub in
            _ = try await Self.shell(Self.sources, at: hub)
            let built = try await Self.image(
                "kubernetes --from programs --version 1.33.6 --images images --key a.key", at: hub)
            try #require(built.code == 0, "\(built.progress)")
            #expect(built.progress.contains("hosts will have to pull k8s.example/etcd:3\n"))
            let pack = try #require(try await hub.client.list(Pack.self).first { $0.name == "edge-k8s-1.33.6" })
            #expect(pack.layer == .k8s && pack.values == "options:\n  kubernetes:\n    uri: \(built.results)")
            let pushed = try await hub.corbel("image", "push", "edge-k8s-1.33.6.img")
            #expect(pushed.results == "docker.io/\(built.results)" && !pushed.progress.contains("uploading"))

            let script =
                "unsquashfs -d tree *.img > /dev/null; cd tree/usr/share/corbel; cat pause-image images/*.images"
            let names = [
                "docker.io/calico/node:v3", "docker.io/library/busybox:1", "k8s.example/pause:3.10",
                "registry:5000/own:1",
            ]
            #expect(pack.images == ["k8s.example/etcd:3", "k8s.example/pause:3.10"] && pack.includedImages == names)
            let lines = names.map { "\($0) \(Digest(of: Array("one".utf8)))\n" }
            #expect(try await Self.shell(script, at: hub) == "k8s.example/pause:3.10\n" + lines.joined())

            let refusals = [
                ("--from programs --version 1.33.6", "edge-k8s 1.33.6 exists already"),
                ("--from programs --version 1.33.6 --no-push", "edge-k8s-1.33.6.img exists already"),
                ("--from programs --version 1.34.0", "but kubeadm is 1.33.6"),
                ("--from programs --version 1:2", "may have only letters"),
                ("--from partial --version 1.34.0", "lacks containerd-shim-runc-v2, runc"),
                ("--from images --version 1.34.0", "lacks etcd, etcdctl, etcdutl, kubeadm, kubectl, kubelet"),
                ("--from programs --version 1.34.0 --images programs", "contains no archives"),
                ("--from programs --version 1.34.0 --images clashing", "another image named docker.io/library/busybox"),
                ("--from programs --version 1.34.0 --images unnamed", "its images have no names"),
            ]
            for (options, message) in refusals {
                let run = try await Self.image("kubernetes \(options)", at: hub)
                #expect(run.code == 1 && run.progress.contains(message), "\(options): \(run.progress)")
            }
            #expect(try await Self.shell("echo edge-k8s-*", at: hub) == "edge-k8s-1.33.6.img edge-k8s-1.33.6.yaml\n")
        }
    }

    @Test("An agent image is built and pushed, and a refusal leaves no file")
    func agent() async throws {
        try await TestHub.run { hub in
            _ = try await Self.shell(Self.agents, at: hub)
            let refusals = [
                ("--from missing", "there is no agent at"),
                ("--from text", "cannot be run"), ("--from .", "cannot be run"),
                ("--from /bin/true", "prints no version"),
                ("--from first --out absent/a.img", "a directory that exists"),
                ("--from old", "has the version 0.0.9"),
                ("--from first --kubeconfig absent", "absent"),
            ]
            for (options, message) in refusals {
                let run = try await Self.image("agent --key a.key \(options)", at: hub)
                #expect(run.code != 0 && run.progress.contains(message), "\(options): \(run.progress)")
            }
            #expect(try await Self.shell("echo *.img", at: hub) == "*.img\n")

            let built = try await Self.image("agent --key a.key --from first", at: hub)
            #expect(built.code == 0 && built.results.contains("agent:0.1.0@sha256:"), "\(built.progress)")
            let again = try await Self.image("agent --key a.key --from first", at: hub)
            #expect(again.code == 1 && again.progress.contains("corbel image push agent-0.1.0.img"))

            let listed = try await Self.image("list -o json", at: hub).json["images"]?.arrayValue?.first
            #expect(built.results.hasSuffix("@\(listed?["digest"]?.stringValue ?? "none")\n"))
            #expect(listed?["signer"]?.stringValue?.count == 64)
        }
    }

    @Test("Two images are compared, and a damaged one is neither compared nor pushed")
    func difference() async throws {
        try await TestHub.run { hub in
            _ = try await Self.shell(Self.agents, at: hub)
            for name in ["first", "second"] {
                let built = try await Self.image(
                    "agent --key a.key --no-push --from \(name) --out \(name).img", at: hub)
                try #require(built.code == 0, "\(built.progress)")
            }
            let compared = try await Self.image("diff first.img second.img", at: hub)
            #expect(compared.code == 0 && compared.results.hasPrefix("A host downloads "), "\(compared.progress)")

            _ = try await Self.shell("printf damage | dd of=second.img bs=1 seek=100 conv=notrunc", at: hub)
            for files in ["first.img second.img", "second.img first.img"] {
                let run = try await Self.image("diff \(files)", at: hub)
                #expect(run.code == 1 && run.results.isEmpty && run.progress.contains("second.img"), "\(run.progress)")
            }
            let pushed = try await Self.image("push second.img", at: hub)
            #expect(pushed.code == 1 && pushed.progress.contains("the image is damaged"), "\(pushed.progress)")
        }
    }
}
