import CorbelAPI
import HTML
import WebUI

/// The events of a host, and those of its cluster and its open updates that name it.
enum HostEvents {
    private static let note =
        "The hub keeps events for an hour. Those of the host's node and its pods stay at the site, and its conditions "
        + "are on the overview."

    static func page(_ context: PageContext) async throws -> any Page {
        let frame = try await HostFrame(context)
        let host = frame.host
        let related = try await context.cluster(of: host).map { [$0.name] + $0.openUpdates.prefix(3) } ?? []
        var events = try await context.events(about: [host.name], in: host.namespace, ofHosts: true)
        events += try await context.events(about: related, in: host.namespace).filter { names(host, $0) }
        let table = EventList(events: events, note: note, now: context.now).card
        return frame.tab { table }
    }

    private static func names(_ host: EdgeHost, _ event: Event) -> Bool {
        let words = (event.json["message"]?.stringValue ?? "").split { !$0.isLetter && !$0.isNumber && $0 != "-" }
        return words.contains(host.name[...])
    }
}
