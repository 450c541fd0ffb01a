import APIServer
import Administration
import Bundles
import CorbelAPI
import Effects
import EffectsLinux
import Helm
import PKI
import Registry
import ResourceClient
import TestSupport
import Testing
import WebUI
import Workers

@testable import Console

@Suite struct PackTests {
    /// A hub whose project has no keys of its own.
    private struct BundleVerdict: RequestHandler {
        func handle(_ request: APIRequest) async -> APIResponse {
            guard (try? JSONValue(parsing: request.body))?["key"] == "" else {
                return .document(.init(body: Array("{}".utf8)))
            }
            return .failure(StatusError(.badRequest, "the project trusts no key"))
        }
    }

    private static func console(in directory: String) async throws -> TestConsole {
        let area = try await UploadArea(
            directory: directory + "/uploads", files: LinuxFiles(), workers: .inProcess)
        let handler = RegistryHandler(
            registry: registry(in: directory + "/hub"), projects: { ["default"] }, authorize: { _, _ in })
        return try await TestConsole(
            authorizer: ProjectViewers(),
            handlers: { _ in [RegistryHandler.pathPrefix: handler, AdministrationClient.bundlePath: BundleVerdict()] },
            configure: { services, _ in services.uploads = area })
    }

    private static func registry(in directory: String) -> Registry {
        Registry(directory: directory, files: LinuxFiles(), time: SystemClock(), random: SystemRandom())
    }

    private static func archive(_ files: [String: String]) async throws -> [UInt8] {
        try await TarArchive(files: files.mapValues { Array($0.utf8) }).compressed(by: SubprocessRunner())
    }

    @Test func uploadsAChartAndReplacesItOnlyOnRequest() async throws {
        try await ScratchDirectory.with { directory in
            let console = try await Self.console(in: directory)
            let metadata = "{apiVersion: v2, name: till, version: 1.4.0, description: Sells <things>}"
            let first = try await Self.archive(["till/Chart.yaml": metadata])
            let second = try await Self.archive(["till/Chart.yaml": metadata, "till/values.yaml": "lanes: 2"])
            var fields = ["project": "default"]
            #expect(await console.upload("/packs/upload", fields, file: first, as: TestConsole.viewer).status == 422)
            let created = await console.upload("/packs/upload", fields, file: first)
            #expect(created.location == "/packs/default/till?version=1.4.0")
            #expect(await console.get("/packs?search=sells").main.contains("Sells &lt;things&gt;"))
            #expect(await console.get("/packs?type=cni").main.contains("No pack matches"))
            #expect(await console.upload("/packs/upload", fields, file: second).main.contains("with other content"))
            fields["replace"] = "yes"
            let replaced = await console.upload("/packs/upload", fields, file: second)
            #expect(replaced.notice == "The pack till 1.4.0 is replaced.")
        }
    }

    @Test func uploadsAPalettePack() async throws {
        try await ScratchDirectory.with { directory in
            let console = try await Self.console(in: directory)
            let json = #"{"name": "scale", "displayName": "Shop Scale", "version": "2.0.0", "layer": "addon"}"#
            let file = try await Self.archive(["scale/pack.json": json, "scale/values.yaml": "unit: gram\n"])
            _ = await console.upload("/packs/upload", ["project": "default"], file: file)
            let page = await console.get("/packs/default/scale").main
            #expect(page.contains("Shop Scale 2.0.0"))
            #expect(page.contains("unit: gram"))
        }
    }

    @Test func importsABundleOnlyWithItsKey() async throws {
        try await ScratchDirectory.with { directory in
            let (console, files, signer) = (try await Self.console(in: directory), LinuxFiles(), Signer())
            var pack = Pack(name: "till-1.0.0")
            pack.spec = ["name": "till", "version": "1.0.0", "layer": "addon"]
            let mirror = ImageMirror(store: Self.registry(in: directory + "/source"), project: "build")
            try await BundleWriter(mirror: mirror, files: files, signer: signer, time: SystemClock()).write(
                BundleContents(packs: [pack], profiles: [], platforms: []), images: [], since: nil,
                to: directory + "/shop.tar")
            let file = try await files.read(directory + "/shop.tar", limit: 1 << 20)
            func upload(by signer: Signer) async throws -> Reply {
                let fields = ["project": "default", "key": try signer.verifier.pem.text]
                return await console.upload("/packs/bundle", fields, file: file, name: "shop.tar", chunkSize: 700)
            }

            #expect(try await upload(by: Signer()).main.contains("shop.tar was not signed with this key"))
            let withoutKey = await console.upload("/packs/bundle", ["project": "default"], file: file)
            #expect(withoutKey.main.contains("trusts no key"))
            #expect(try await console.client.list(Pack.self).isEmpty)
            #expect(try await upload(by: signer).main.contains("Bundle imported"))
            #expect(try await console.client.list(Pack.self).map(\.name) == ["till-1.0.0"])
            #expect(try await files.list(directory + "/uploads").isEmpty)
        }
    }
}
