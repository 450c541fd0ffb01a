public import HTML

/// A line drawing on a grid of 16 by 16. The raw value is its SVG path.
public enum Icon: String, Sendable {
    case activity = "M1.5 8.5h3l2-5.5 3 10 2-4.5h3"
    case back = "M13 8H3m4-4L3 8l4 4"
    case book =
        "M8 4v9.5M8 4C6.5 2.8 4 2.5 1.5 3v9.5C4 12 6.5 12.3 8 13.5 9.5 12.3 12 12 14.5 12.5V3C12 2.5 9.5 2.8 8 4"
    case check = "m3 8.5 3.5 3.5L13 4.5"
    case chevronDown = "m4.5 6.5 3.5 3.5 3.5-3.5"
    case clock = "M8 1.75a6.25 6.25 0 1 0 .01 0M8 4.5V8l2.5 1.5"
    case cluster = "M6 2h4v4H6zM1.5 10h4v4h-4zm9 0h4v4h-4zM8 6v2m-4.5 2V8h9v2"
    case code = "M5 4.5 1.5 8 5 11.5m6-7L14.5 8 11 11.5M9 3 7 13"
    case download = "M8 2v8M4.5 7 8 10.5 11.5 7M2.5 13.5h11"
    case edit = "m2.5 13.5.7-3.2L11 2.5 13.5 5l-7.8 7.8zm7-9.5L12 6.5"
    case failure = "M5.4 1.75h5.2l3.65 3.65v5.2l-3.65 3.65H5.4L1.75 10.6V5.4zM6 6l4 4m0-4-4 4"
    case flag = "M3.5 14.5v-12h9.5l-2.2 3.3L13 9H3.5"
    case folder = "M1.75 3h4.5l1.5 2h6.5v8H1.75z"
    case history = "M2.3 6A6 6 0 1 1 2.3 10M2 2.5V6h3.5M8 5v3.3l2 1.2"
    case host = "M2 2.5h12V7H2zM2 9h12v4.5H2zm2.5-4.25h.5m-.5 6.5h.5"
    case info = "M8 1.75a6.25 6.25 0 1 0 .01 0M8 7.5V11m0-6v.1"
    case key = "M5 8a3 3 0 1 0 .01 0m2.2.8L13.5 2.5M11 5l2 2"
    case layers = "M8 2 1.75 5.2 8 8.4l6.25-3.2zM1.75 8.2 8 11.4l6.25-3.2m-12.5 3L8 14.4l6.25-3.2"
    case list = "M3 1.75h10v12.5H3zM5.5 5h5m-5 3h5m-5 3h3"
    case lock = "M3 7h10v7H3zm2.3 0V4.7a2.7 2.7 0 0 1 5.4 0V7"
    case menu = "M2 4h12M2 8h12M2 12h12"
    case neutral = "M8 1.75a6.25 6.25 0 1 0 .01 0M5.5 8h5"
    case pack = "M8 1.5 2 4.7v6.6l6 3.2 6-3.2V4.7zM2 4.7 8 8l6-3.3M8 8v6.5"
    case pause = "M5.5 3v10m5-10v10"
    case play = "M4.5 2.5v11L13 8z"
    case plus = "M8 3v10M3 8h10"
    case progress = "M8 1.75A6.25 6.25 0 1 0 14.25 8M11 2.5v.1m2.4 2.3v.1"
    case restart = "M13.7 6A6 6 0 1 0 13.7 10M14 2.5V6h-3.5"
    case search = "M7 2a5 5 0 1 0 .01 0m3.6 8.6L14 14"
    case settings = "M2 4.5h6.5m3.5 0h2M2 11.5h2m3.5 0H14M8.5 2.75H12v3.5H8.5zM4 9.75h3.5v3.5H4z"
    case shield = "M8 1.5 2.5 3.5V8c0 3 2.2 5.3 5.5 6.5 3.3-1.2 5.5-3.5 5.5-6.5V3.5z"
    case signOut = "M6.5 2.5h-4v11h4M6.5 8H14m-3-3 3 3-3 3"
    case star = "m8 1.8 1.9 4 4.3.6-3.1 3 .7 4.4L8 11.7l-3.8 2.1.7-4.4-3.1-3 4.3-.6z"
    case storage = "M2.5 4c0-2.7 11-2.7 11 0v8c0 2.7-11 2.7-11 0zm0 0c0 2.7 11 2.7 11 0m-11 4c0 2.7 11 2.7 11 0"
    case success = "M8 1.75a6.25 6.25 0 1 0 .01 0M5.3 8.2l1.9 1.9 3.5-4"
    case trash = "M2.5 4.5h11M6 4.5V2h4v2.5m-6.2 0 .7 9.5h7l.7-9.5"
    case upload = "M8 10.5v-8M4.5 5.5 8 2l3.5 3.5m-9 8h11"
    case user = "M8 2a3 3 0 1 0 .01 0M2.5 14.2c.7-5 10.3-5 11 0"
    case users =
        "M6 2.5a2.5 2.5 0 1 0 .01 0M1.5 13.5c.4-4.8 8.6-4.8 9 0M11 2.7c2 .8 2 3.8 0 4.6m1.3 2.8c1.3.6 2 1.8 2.2 3.4"
    case warning = "M8 2 1.5 13.5h13zm0 4.5v3m0 2v.1"
}

extension HTML {
    /// Draws an icon in the colour of the text. Screen readers skip it, so text must say the same.
    public static func icon(_ icon: Icon) -> HTML {
        HTML("svg", .class("icon"), Attribute("viewBox", "0 0 16 16"), Attribute("aria-hidden", "true")) {
            HTML("path", Attribute("d", icon.rawValue))
        }
    }
}
