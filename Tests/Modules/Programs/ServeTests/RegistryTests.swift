import Effects
import EffectsLinux
import Glibc
import TestSupport
import Testing

@Suite("The registry with stock clients", .timeLimit(.minutes(4)))
struct RegistryTests {
    /// Runs a script in the parent of the data directory, and requires it to succeed.
    private static func run(_ script: String, against server: ServeProcess) async throws {
        let prologue = """
            set -euxo pipefail
            mkdir -p trust; cp "$DATA/pki/ca.pem" trust/ca.crt
            TOKEN=$("$CORBEL" token --data-dir "$DATA")
            api() { curl -sS --cacert trust/ca.crt --user "any:$TOKEN" "${@:2}" "https://$HUB$1"; }
            status() { api "$@" --output /dev/null --write-out '%{http_code}'; }
            field() { api "${@:2}" --output /dev/null --write-out "%header{$1}"; }
            """
        let directory = String(server.dataDirectory[..<(try #require(server.dataDirectory.lastIndex(of: "/")))])
        let environment = [
            "PATH": getenv("PATH").map { String(cString: $0) } ?? "", "HOME": directory, "CORBEL": Corbel.path,
            "XDG_RUNTIME_DIR": directory, "DATA": server.dataDirectory, "HUB": String(server.url.dropFirst(8)),
            "PID": "\(server.pid)",
        ]
        let command = Command(
            "/bin/bash", ["-c", prologue + "\n" + script], environment: environment, workingDirectory: directory,
            timeout: Corbel.timeout)
        let result = try await SubprocessRunner().run(command)
        try #require(result.isSuccess, "\(String(decoding: result.errorOutput.suffix(3000), as: UTF8.self))")
    }

    /// Starts a hub in `directory`, runs a script, and stops the hub.
    private static func serve(_ directory: String, _ script: String) async throws {
        try await ServeProcess.run(in: directory) { server in
            try await run(script, against: server)
            server.send(SIGTERM)
        }
    }

    @Test("skopeo and Helm push, pull and delete; a backup has the registry, and unused blobs are collected")
    func servesStockClients() async throws {
        try await ScratchDirectory.with { directory in
            let login = """
                skopeo login --cert-dir trust --username any --password-stdin "$HUB" <<< "$TOKEN"
                helm registry login --ca-file trust/ca.crt --username any --password-stdin "$HUB" <<< "$TOKEN"

                """
            try await Self.serve(
                directory + "/data",
                login + """
                    head -c 5M /dev/urandom > program; tar -cf layer.tar program
                    skopeo --insecure-policy copy tarball:layer.tar oci:original:1
                    skopeo --insecure-policy copy --dest-cert-dir trust oci:original:1 "docker://$HUB/default/app:1"
                    helm create web; helm package web
                    helm push --ca-file trust/ca.crt web-0.1.0.tgz "oci://$HUB/default/charts"
                    [ "$(status /v2/ --user any:wrong)" = 401 ]
                    [ "$(status /api/v1/namespaces)" != 200 ]
                    grep -q '/v2/default/app/manifests/1' data/audit/*
                    [ -z "$(grep '"verb":"patch"' data/audit/* | grep /v2/)" ]
                    "$CORBEL" backup create --data-dir data --to backup
                    "$CORBEL" backup restore --from backup --data-dir restored --recovery-key data/pki/recovery.key
                    """)
            try await Self.serve(
                directory + "/restored",
                login + """
                    skopeo --insecure-policy copy --src-cert-dir trust "docker://$HUB/default/app:1" oci:pulled:1
                    diff -r original/blobs pulled/blobs
                    gc() { "$CORBEL" registry gc --kubeconfig "$DATA/admin.kubeconfig" "$@" | tail -n 1; }
                    [[ "$(gc --grace-period 0s)" = *'removed: 0,'* ]]
                    skopeo delete --cert-dir trust "docker://$HUB/default/app:1"
                    [[ "$(gc)" = *'removed: 0,'* ]]
                    [[ "$(gc --grace-period 0s --dry-run)" = *'to remove: 2,'* ]]
                    [[ "$(gc --grace-period 0s)" = *'removed: 2,'* ]]
                    mkdir charts; helm pull --ca-file trust/ca.crt -d charts "oci://$HUB/default/charts/web"
                    cmp web-0.1.0.tgz charts/web-0.1.0.tgz
                    """)
        }
    }

    @Test("An upload that `kill -9` interrupts is not served, and can be resumed", arguments: ["--http1.1", "--http2"])
    func survivesKill(version: String) async throws {
        try await ScratchDirectory.with { directory in
            try await ServeProcess.run(in: directory + "/data") { server in
                try await Self.run(
                    """
                    head -c 12M /dev/urandom > blob
                    field location /v2/default/app/blobs/uploads/ -X POST > upload
                    mkfifo pipe
                    status "$(< upload)" \(version) -X PATCH -H Expect: --upload-file - < pipe &
                    exec 3> pipe; head -c 6M blob >&3
                    until [ -n "$(find data/registry -size +1M)" ]; do sleep 0.05; done
                    kill -9 "$PID"; exec 3>&-; wait
                    """, against: server)
            }
            try await Self.serve(
                directory + "/data",
                """
                digest=sha256:$(sha256sum < blob | cut -c 1-64)
                [ "$(status "/v2/default/app/blobs/$digest")" = 404 ]
                last=$(field range "$(< upload)" | cut -d - -f 2)
                tail -c +$((last + 2)) blob > rest
                [ "$(status "$(< upload)?digest=$digest" \(version) -H Expect: --upload-file rest)" = 201 ]
                api "/v2/default/app/blobs/$digest" \(version) | cmp - blob
                """)
        }
    }
}
