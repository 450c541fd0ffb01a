#if canImport(Glibc)
    import Glibc
#endif

/// The current time as an HTTP date (RFC 9110, section 5.6.7): `Sun, 06 Nov 1994 08:49:37 GMT`.
struct HTTPDate {
    private var second = time_t.min
    private var cached = ""

    /// The current time, formatted on each call.
    static var now: String { text(of: time(nil)) }

    /// The current time, formatted at most once a second.
    var text: String {
        mutating get {
            let now = time(nil)
            if now != second {
                second = now
                cached = Self.text(of: now)
            }
            return cached
        }
    }

    static func text(of second: time_t) -> String {
        var second = second
        var parts = tm()
        gmtime_r(&second, &parts)
        return String(unsafeUninitializedCapacity: 32) { buffer in
            buffer.withMemoryRebound(to: CChar.self) { text in
                strftime(text.baseAddress, text.count, "%a, %d %b %Y %H:%M:%S GMT", &parts)
            }
        }
    }
}
