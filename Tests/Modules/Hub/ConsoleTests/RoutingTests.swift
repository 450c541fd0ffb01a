import APIServer
import CorbelAPI
import Effects
import HTML
import ResourceClient
import Synchronization
import Testing
import WebUI

@testable import Console

@Suite("Requests to the console")
struct RoutingTests {
    private static let routes: [Route] = [
        .page("/") { context in BasicPage("Project \(context.project ?? "all")", section: .fleet) {} },
        .page("/hosts/:name") { context in BasicPage("Host \(context.parameter("name"))", section: .hosts) {} },
        .page("/hosts/new") { _ in BasicPage("New host", section: .hosts) {} },
        .action("/hosts/:name/create") { context in
            _ = try await context.client.create(Namespace(name: context.parameter("name")), by: "test")
            return .redirect("/", notice: "Created <it>.")
        },
        .action("/packs") { context in
            let bytes = try await context.upload?.bytes(limit: 100) ?? []
            return .download(bytes, name: context.form["prefix"] + (context.upload?.fileName ?? ""))
        },
        Theme.route,
    ]

    @Test(
        "A path leads to the most specific route",
        arguments: [
            ("/hosts/new", 200, "New host"), ("/hosts/%3Cb%3E", 200, "Host &lt;b&gt;"), ("/hosts//a", 404, "Not found"),
            ("/hosts/a/create", 404, #"href="/hosts/a""#), ("/?project=other", 404, "no project"),
        ])
    func findsRoute(path: String, status: Int, text: String) async throws {
        let reply = try await TestConsole(routes: Self.routes).get(path)
        #expect(reply.status == status && reply.main.contains(text))
    }

    @Test("The session cookie counts for the path of every route, and no two routes are the same")
    func routesAreReachable() {
        for route in RouteTable.all {
            let path = "/" + route.segments.joined(separator: "/")
            #expect(APIRequest.isForConsole(path: path[...], accept: "text/html"), "\(path)")
        }
        let patterns = RouteTable.all.flatMap { route -> [[String]] in
            let pattern = route.segments.map { $0.hasPrefix(":") ? ":" : $0 }
            return (route.read == nil ? [] : [["GET"] + pattern]) + (route.write == nil ? [] : [["POST"] + pattern])
        }
        #expect(Set(patterns).count == patterns.count)
    }

    @Test("At the root, a browser gets the console and a program gets the API")
    func sharesRoot() async throws {
        let console = try await TestConsole(routes: Self.routes)
        let dispatcher = ConsoleDispatcher(console: console.console, api: console.api)
        var request = TestConsole.request("GET", "/")
        #expect(await Reply(reading: dispatcher.handle(request)).text.hasPrefix("<!doctype html>"))
        request.accept = "application/json"
        #expect(await Reply(reading: dispatcher.handle(request)).text.hasPrefix("{"))
    }

    @Test("Anonymous users, other sites, hosts and impersonators change nothing")
    func refusesRequests() async throws {
        let console = try await TestConsole(routes: Self.routes)
        #expect(await console.get("/hosts/a?x=1", as: .anonymous).location == "/session?to=%2Fhosts%2Fa%3Fx%3D1")
        #expect(await console.post("/hosts/a/create", as: .anonymous).location == "/session?to=%2Fhosts%2Fa")
        #expect(await console.post("/hosts/a/create", isCrossOrigin: true).status == 403)
        #expect(await console.post("/hosts/a/create", as: TestConsole.viewer).status == 403)
        let host = UserInfo(name: EdgeHost.userName(namespace: "default", name: "a"), groups: TestConsole.admin.groups)
        #expect(await console.post("/hosts/a/create", as: host).status == 403)
        var request = TestConsole.request("POST", "/hosts/a/create")
        request.impersonation = Impersonation()
        #expect(await console.send(request).status == 400)
        #expect(try await !console.client.exists(Namespace.key(name: "a")))
    }

    @Test(
        "A sign-in leads only to this server",
        arguments: ["https://evil.example/", "//evil.example/", "/\\evil.example", "/\t/evil.example", "/\r\na: b", ""])
    func preventsOpenRedirects(_ requested: String) { #expect(ConsolePath.destination(requested) == "/") }

    @Test("The API sees a write with the user and the address of the browser")
    func sendsRealRequests() async throws {
        let recorder = Recorder()
        let console = try await TestConsole(routes: Self.routes, handlers: { _ in ["/api/": recorder] })
        _ = await console.post("/hosts/a/create")
        #expect(recorder.lines.withLock { $0.last } == "POST /api/v1/namespaces by ada from 192.0.2.7")
    }

    @Test("A notice is shown once, and the project and the theme are remembered")
    func remembersInCookies() async throws {
        let console = try await TestConsole(routes: Self.routes)
        let shown = await console.get("/", cookies: await console.post("/hosts/shop/create").cookies)
        #expect(shown.text.contains("Created &lt;it&gt;.") && shown.cookies == ["__Host-corbel-notice="])

        let chosen = await console.get("/?project=shop").cookies
        #expect(await console.get("/", cookies: chosen).main.contains("Project shop"))
        #expect(await console.get("/?project=", cookies: chosen).main.contains("Project all"))

        let dark = await console.post(ConsolePath.theme, ["theme": "dark"]).cookies
        #expect(await console.get("/", cookies: dark).text.contains(#"data-theme="dark""#))
    }

    @Test("Pages have the security headers and are not cached; assets are cached by their version")
    func setsHeaders() async throws {
        let console = try await TestConsole(routes: Self.routes)
        for path in ["/", "/none", "/assets/console.js?v=old"] {
            let reply = await console.get(path)
            #expect(reply.fields["content-security-policy"]?.contains("frame-ancestors 'none'") == true, "\(path)")
            #expect(reply.fields["cache-control"] == "no-store", "\(path)")
        }
        let style = await console.get(Asset.style.url, as: .anonymous)
        #expect(style.text.contains(".badge") && style.fields["cache-control"]?.contains("immutable") == true)
    }

    @Test("An upload arrives intact, wherever its chunks end", arguments: [1, 7, 1000])
    func readsUploads(chunkSize: Int) async throws {
        let console = try await TestConsole(routes: Self.routes)
        let file = Array("\r\n--edg\r\n\r\n-".utf8) + [0, 255, 13]
        let reply = await console.upload("/packs", ["prefix": "ä"], file: file, name: " a.tar", chunkSize: chunkSize)
        #expect(reply.bytes == file && reply.fields["content-disposition"]?.hasSuffix("''%C3%A4%20a.tar") == true)
        #expect(await console.upload("/packs", file: Array(repeating: 0, count: 101)).status == 413)
    }

    @Test("A table is sorted and paged by its address")
    func sortsAndPages() {
        let columns = [TableColumn<Int>("Number", sortedBy: { $0 }, cell: { "(\($0))" })]
        let query = PageQuery(path: "/hosts", [("sort", "-number"), ("page", "2")])
        let markup = HTML.table(Array(1...120), query: query, columns: columns).markup
        #expect(markup.matches(of: /\((\d+)\)/).compactMap { Int($0.1) } == Array((21...70).reversed()))
        #expect(markup.contains(#"href="/hosts?sort=-number&amp;page=3""#) && markup.contains("51–100 of 120"))
    }
}

/// Notes requests, and responds with an empty object.
private final class Recorder: RequestHandler {
    let lines = Mutex<[String]>([])

    func handle(_ request: APIRequest) async -> APIResponse {
        lines.withLock { $0.append("\(request.method) \(request.path) by \(request.user.name) from \(request.source)") }
        return .document(.init(body: Array("{}".utf8)))
    }
}
