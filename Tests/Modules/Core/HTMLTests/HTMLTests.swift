import HTML
import Testing

@Suite("HTML")
struct HTMLTests {
    @Test("Text and attribute values are escaped")
    func escapesTextAndAttributes() {
        let input = "<b>&\"'é"
        let escaped = "&lt;b&gt;&amp;&quot;&#39;é"
        let link = HTML("a", .href(input)) { input }
        #expect(link.markup == "<a href=\"\(escaped)\">\(escaped)</a>")
    }

    @Test("A void element has no end tag, a Boolean attribute no value, and a nil attribute is omitted")
    func serialisesVoidElements() {
        let input = HTML("input", Attribute("required"), nil, .class("wide"))
        #expect(input.markup == "<input required class=\"wide\">")
    }

    @Test("The builder supports conditions and loops", arguments: [true, false])
    func buildsConditionsAndLoops(isOpen: Bool) {
        let list = HTML("ul") {
            for item in ["a", "b"] { HTML("li") { item } }
            if isOpen { "open" } else { "closed" }
            if isOpen { "!" }
        }
        let expected = "<ul><li>a</li><li>b</li>" + (isOpen ? "open!" : "closed") + "</ul>"
        #expect(list.markup == expected)
    }
}
