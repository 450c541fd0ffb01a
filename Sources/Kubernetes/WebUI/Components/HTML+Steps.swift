public import HTML

/// How far the user is with a step of a procedure. The raw value is a CSS class.
public enum StepState: String, Sendable {
    case done
    case current
    case upcoming
}

extension HTML {
    /// Creates a numbered list of ``step(_:_:content:)``: from top to bottom for a guide, or in a line above a form.
    public static func steps(isInline: Bool = false, @HTMLBuilder _ content: () -> HTML) -> HTML {
        HTML("ol", .class(isInline ? "steps inline" : "steps"), content: content)
    }

    public static func step(_ title: String, _ state: StepState, @HTMLBuilder content: () -> HTML = { HTML() }) -> HTML
    {
        HTML("li", .class(state.rawValue), state == .current ? Attribute("aria-current", "step") : nil) {
            HTML("span", .class("step-mark")) { if state == .done { HTML.icon(.check) } }
            HTML("div") {
                HTML("strong") { title }
                if state == .done { HTML.spoken(" (done)") }
                content()
            }
        }
    }
}
