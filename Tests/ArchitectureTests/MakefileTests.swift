import Foundation
import Testing

@Suite("Makefile")
struct MakefileTests {
    private static let root = URL(fileURLWithPath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
        .deletingLastPathComponent()

    /// Returns the commands that `make packages` would run as root on a machine that has only these programs. None of
    /// them is executed.
    private func requests(with programs: [String]) throws -> String {
        let files = FileManager.default
        let directory = files.temporaryDirectory.appendingPathComponent("corbel-make-\(UUID().uuidString)")
        try files.createDirectory(at: directory, withIntermediateDirectories: true)
        defer { try? files.removeItem(at: directory) }
        let log = directory.appendingPathComponent("log")
        let scripts = [
            "sudo": "#!/bin/bash\necho \"$*\" >> \(log.path)\n[ \"$1\" != tee ] || read -r -d '' _ || true\n"
        ]
        for (name, script) in scripts.merging(programs.map { ($0, "#!/bin/bash\n") }, uniquingKeysWith: { $1 }) {
            let path = directory.appendingPathComponent(name).path
            #expect(files.createFile(atPath: path, contents: Data(script.utf8), attributes: [.posixPermissions: 0o755]))
        }
        let make = Process()
        make.executableURL = URL(fileURLWithPath: "/usr/bin/make")
        make.arguments = ["packages", "SUDO=\(directory.path)/sudo"]
        make.currentDirectoryURL = Self.root
        make.environment = ["PATH": directory.path]
        try make.run()
        make.waitUntilExit()
        #expect(make.terminationStatus == 0)
        return try String(contentsOf: log, encoding: .utf8)
    }

    @Test("Installing a missing package leaves a running etcd service alone")
    func ownEtcd() throws {
        let rest = ["systemctl", "etcdctl", "openssl", "curl", "grub-emu", "prometheus-alertmanager"]
        let own = try requests(with: rest + ["etcd"])
        #expect(own.contains("mtools") && !own.contains("disable"), "\(own)")
        let installed = try requests(with: rest)
        #expect(installed.contains("etcd-server") && installed.contains("systemctl disable"), "\(installed)")
    }

    /// Makes releases of a copy of the package, and lists the last one. The programs are scripts, and `MAKE=true` takes
    /// the place of their build.
    private static let releases = """
        copy=$(mktemp -d)
        trap 'rm -rf "$copy"' EXIT
        cp -r .gitignore Makefile *.md LICENSE docs examples packaging "$copy"
        cd "$copy"
        mkdir -p bin .build/tools .build/checkouts/swift-nio/Sources/CNIOLLHTTP
        printf '#!/bin/sh\\necho client: corbel 1.2.3\\n' | tee bin/{corbel,corbel-agent,helm} > /dev/null
        chmod 755 bin/*
        touch .build/tools/helm-LICENSE
        touch Package.resolved .build/checkouts/swift-nio/{LICENSE,NOTICE,Sources/CNIOLLHTTP/LICENSE}
        git init --quiet
        git add .
        git -c user.name=Test -c user.email=test@example.com commit --quiet --message 'The package'
        make release MAKE=true > /dev/null
        grep --quiet CNIOLLHTTP/LICENSE .build/THIRD-PARTY-LICENSES
        grep --quiet helm-LICENSE .build/THIRD-PARTY-LICENSES
        grep --quiet 'UNICODE LICENSE' .build/THIRD-PARTY-LICENSES
        cp dist/SHA256SUMS .build
        touch --date 2001-01-01 bin/*
        chmod 775 bin/*
        make release MAKE=true > /dev/null
        cmp dist/SHA256SUMS .build/SHA256SUMS
        tar -tf dist/*.tar.gz
        touch uncommitted
        if make release MAKE=true &> /dev/null; then exit 1; fi
        """

    @Test("A release has all it needs, is the same when it is made again, and has nothing that is not committed")
    func releaseIsCompleteAndReproducible() throws {
        let (shell, output) = (Process(), Pipe())
        shell.executableURL = URL(fileURLWithPath: "/bin/bash")
        shell.arguments = ["-euo", "pipefail", "-c", Self.releases]
        shell.currentDirectoryURL = Self.root
        shell.environment = ["PATH": "/usr/bin:/bin"]
        shell.standardOutput = output
        try shell.run()
        let listed = String(decoding: output.fileHandleForReading.readDataToEndOfFile(), as: UTF8.self)
        shell.waitUntilExit()
        #expect(shell.terminationStatus == 0)
        let paths = listed.split(separator: "\n").map(String.init)
        let directory = try #require(paths.first)
        #expect(directory.hasPrefix("corbel-1.2.3-linux-"))
        for file in [
            "bin/corbel", "bin/corbel-agent", "bin/helm", "packaging/corbel.service", "examples/site.yaml",
            "docs/README.md", "README.md", "LICENSE", "THIRD-PARTY-LICENSES", "Package.resolved",
        ] {
            #expect(paths.contains(directory + file), "\(file) is missing")
        }
    }
}
