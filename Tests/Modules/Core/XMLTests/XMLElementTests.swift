import Testing
import XML

struct XMLElementTests {
    private func root(_ text: String) -> XMLElement { XMLElement(document: Array(text.utf8))["a"] }

    @Test(
        "Text is read in every notation",
        arguments: [
            ("<a><![CDATA[x <b> & y]]></a>", "x <b> & y"), ("<a>&#228;&#x1F600;&#10;</a>", "ä😀\n"),
            ("<a>&amp;lt;</a>", "&lt;"), ("<a>x<!-- <b> -->y</a>", "xy"), ("<a b='>'>x</a>", "x"),
            ("<?xml version='1.0'?>\n<s:a xmlns:s='urn:s'>x</s:a>", "x"), ("<a/>", ""),
        ])
    func readsText(document: String, text: String) {
        #expect(root(document).exists && root(document).children.isEmpty)
        #expect(root(document).text == text)
    }

    @Test("An element keeps its attributes, and its content as it is written")
    func keepsMarkup() {
        let element = root("<a type = 'x&amp;y' i:type=\"Disk\"><b k='1'/>&#65;<c>d</c></a>")
        #expect(element.type == "x&y" && element.schemaType == "Disk")
        #expect(element.markup == "<b k='1'/>&#65;<c>d</c>")
        #expect(element["b"].markup.isEmpty && element["c"].text == "d" && !element["c", "d"].exists)
    }

    @Test(
        "A broken or hostile document has no elements",
        arguments: [
            "", "<a><b>1</b>", "<a></b>", "<a>&nbsp;</a>", "<!DOCTYPE a [<!ENTITY x 'y'>]><a>&x;</a>",
            String(repeating: "<a>", count: 100) + String(repeating: "</a>", count: 100),
        ])
    func refuses(document: String) { #expect(!root(document).exists) }

    @Test("Escaped text is read as it was", arguments: ["<&>\"'", "a\r\nb", "<\u{338}", "]]>"])
    func escapes(text: String) { #expect(root("<a>\(xml: text)</a>").text == text) }
}
