import Foundation
import Testing

@Suite("Makefile")
struct MakefileTests {
    /// Makes releases of a copy of the package, and lists the last one. The programs are scripts, and `MAKE=true` takes
    /// the place of their build.
    private static let releases = """
        copy=$(mktemp -d)
        trap 'rm -rf "$copy"' EXIT
        cp -r .gitignore Makefile *.md LICENSE docs examples packaging "$copy"
        cd "$copy"
        mkdir -p bin .build/tools .build/checkouts/swift-nio/Sources/CNIOLLHTTP
        printf '#!/bin/sh\\necho client: corbel 1.2.3\\n' | tee bin/{corbel,corbel-agent,helm} > /dev/null
        mkdir bin/symbols
        touch bin/symbols/{corbel,corbel-agent}.debug
        chmod 755 bin/*
        mkdir -p .build/web-libraries/{marked,novnc/core}
        touch .build/tools/helm-LICENSE .build/web-libraries/{LICENSE,marked/marked.min.js,novnc/core/rfb.js}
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
        shell.currentDirectoryURL = Repository.root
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
            "web-libraries/marked/marked.min.js", "web-libraries/novnc/core/rfb.js",
        ] {
            #expect(paths.contains(directory + file), "\(file) is missing")
        }
    }
}
