import CorbelAPI
import Testing

@Suite("Maintenance windows")
struct MaintenanceWindowsTests {
    private static let berlin = "CET-1CEST,M3.5.0,M10.5.0/3"

    private static func windows(_ windows: JSONValue, _ rule: String = berlin) throws -> MaintenanceWindows {
        var cluster = EdgeCluster(namespace: "default", name: "shop")
        cluster.json["spec", "update"] = ["windows": windows, "timeZone": "Local", "timeZoneRule": .string(rule)]
        return try #require(cluster.maintenanceWindows)
    }

    @Test(
        "A window opens at its local time, whatever the season",
        arguments: [
            (berlin, "2026-01-10T00:00:00Z", "2026-01-10T01:30:00Z"),
            (berlin, "2026-07-09T12:00:00Z", "2026-07-10T00:30:00Z"),
            // The clocks go from 2:00 to 3:00, and back from 3:00 to 2:00.
            (berlin, "2026-03-28T12:00:00Z", "2026-03-29T01:30:00Z"),
            (berlin, "2026-10-24T12:00:00Z", "2026-10-25T00:30:00Z"),
            ("EST5EDT,M3.2.0,M11.1.0", "2026-03-08T00:00:00Z", "2026-03-08T07:30:00Z"),
            ("AEST-10AEDT,M10.1.0,M4.1.0/3", "2026-01-09T12:00:00Z", "2026-01-09T15:30:00Z"),
            ("AEST-10AEDT,M10.1.0,M4.1.0/3", "2026-07-09T12:00:00Z", "2026-07-09T16:30:00Z"),
            // Ireland's standard time is that of the summer.
            ("IST-1GMT0,M10.5.0,M3.5.0/1", "2026-01-10T00:00:00Z", "2026-01-10T02:30:00Z"),
            ("IST-1GMT0,M10.5.0,M3.5.0/1", "2026-07-10T00:00:00Z", "2026-07-10T01:30:00Z"),
            ("<+1030>-10:30<+11>-11,M10.1.0,M4.1.0", "2026-07-09T12:00:00Z", "2026-07-09T16:00:00Z"),
            ("<-02>2<-01>,M3.5.0/-1,M10.5.0/0", "2026-07-10T00:00:00Z", "2026-07-10T03:30:00Z"),
            ("<+0545>-5:45", "2026-07-09T12:00:00Z", "2026-07-09T20:45:00Z"),
        ])
    func opensAtLocalTime(rule: String, now: String, opening: String) throws {
        let windows = try Self.windows([["start": "02:30", "duration": "1h"]], rule)
        let now = try #require(Timestamp(rfc3339: now))
        #expect(windows.opening(at: now, lasting: .zero).rfc3339 == opening)
    }

    @Test(
        "A host may go down while a window stays open for long enough, or for half of its duration",
        arguments: [
            ("2026-11-27T12:00:00Z", 0, "2026-11-28T01:00:00Z"), ("2026-11-28T01:00:00Z", 0, nil),
            ("2026-11-28T04:59:59Z", 0, nil), ("2026-11-28T05:00:00Z", 0, "2026-11-29T21:00:00Z"),
            ("2026-11-28T04:49:00Z", 600, nil), ("2026-11-28T04:51:00Z", 600, "2026-11-29T21:00:00Z"),
            ("2026-11-28T02:30:00Z", 36_000, nil), ("2026-11-28T03:30:00Z", 36_000, "2026-11-29T21:00:00Z"),
            // The other window is open past midnight.
            ("2026-11-30T03:00:00Z", 0, nil), ("2026-11-30T06:00:00Z", 0, "2026-12-05T01:00:00Z"),
        ] as [(String, Int, String?)])
    func requiresEnoughRemainingTime(now: String, seconds: Int, opening: String?) throws {
        let windows = try Self.windows([
            ["days": ["Sat"], "start": "02:00", "duration": "4h"],
            ["days": ["Sun"], "start": "22:00", "duration": "8h"],
        ])
        let moment = try #require(Timestamp(rfc3339: now))
        #expect(windows.opening(at: moment, lasting: .seconds(seconds)).rfc3339 == opening ?? now)
    }

    @Test("Without windows, there is no limit; without a time zone, they are in UTC")
    func defaultsToAlwaysOpenAndUTC() throws {
        var cluster = EdgeCluster(namespace: "default", name: "shop")
        #expect(cluster.maintenanceWindows == nil)
        cluster.json["spec", "update"] = ["windows": [["start": "02:00", "duration": "168h"]]]
        let windows = try #require(cluster.maintenanceWindows)
        let now = Timestamp(seconds: 1_800_000_000)
        #expect(windows.opening(at: now, lasting: .zero) == now)
        #expect(windows.text(of: now) == "Fri 2027-01-15 at 08:00 (UTC)")
        #expect(
            try Self.windows([["start": "02:00", "duration": "1h"]]).text(of: now) == "Fri 2027-01-15 at 09:00 (Local)")
        #expect(cluster.updateLimits == nil, "a rehearsal takes place in a window")
    }

    @Test(
        "Text that is no rule of a time zone is refused",
        arguments: [
            "", "Europe/Berlin", "CET", "CET-1CEST", "CET-1CEST,M3.5.0", "CET-1CEST,M13.5.0,M10.5.0",
            "CET-1CEST,M3.5.0,M10.5.0/3,", "CET-1CEST,J60,J300", "CET-999", "CET-1:", "<+01-1", "CET-1 ",
        ])
    func noRule(text: String) { #expect(TimeZoneRule(text) == nil) }
}
