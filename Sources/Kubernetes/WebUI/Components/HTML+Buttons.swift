public import HTML

/// The weight of a button. The raw value is its CSS classes.
public enum ButtonStyle: String, Sendable {
    case normal = "button"
    /// The main action of a page; at most one.
    case primary = "button primary"
    /// An action that destroys something, or the link to its confirmation.
    case danger = "button destructive"
    /// For rows of tables and headings of cards.
    case small = "button small"
}

extension HTML {
    /// Creates a link that looks like a button.
    public static func button(
        _ label: String, link url: String, style: ButtonStyle = .normal, icon: Icon? = nil
    ) -> HTML {
        HTML("a", .class(style.rawValue), .href(url)) { caption(label, icon) }
    }

    /// Creates a button that posts to a ``Route/action(_:_:)``. It is a form, so it cannot be inside another.
    public static func button(
        _ label: String, post url: String, fields: [(name: String, value: String)] = [], style: ButtonStyle = .normal,
        icon: Icon? = nil
    ) -> HTML {
        HTML("form", .class("inline"), Attribute("method", "post"), Attribute("action", url)) {
            for (name, value) in fields { HTML.hidden(name, value) }
            HTML("button", .class(style.rawValue)) { caption(label, icon) }
        }
    }

    /// Creates a button that opens a list of further buttons.
    public static func menu(_ label: String, @HTMLBuilder _ buttons: () -> HTML) -> HTML {
        HTML("details", .class("menu")) {
            HTML("summary", .class("button")) {
                label
                HTML.icon(.chevronDown)
            }
            HTML("div", .class("menu-items"), content: buttons)
        }
    }

    /// Creates a hidden form field.
    public static func hidden(_ name: String, _ value: String) -> HTML {
        HTML("input", Attribute("type", "hidden"), Attribute("name", name), Attribute("value", value))
    }

    public static func caption(_ label: String, _ icon: Icon?) -> HTML {
        HTML([icon.map { HTML.icon($0) } ?? HTML(), HTML(text: label)])
    }
}
