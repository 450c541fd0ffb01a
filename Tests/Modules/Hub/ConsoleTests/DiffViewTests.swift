import HTML
import Reports
import Revisions
import Testing
import WebUI

@testable import Console

@Suite struct DiffViewTests {
    @Test(arguments: [("", "abc"), ("abc", ""), ("abcabba", "cbabac"), ("same", "same"), ("axbxc", "cxbxa")])
    func runsTurnTheOldSequenceIntoTheNew(old: String, new: String) {
        let diff = SequenceDiff(from: Array(old), to: Array(new))
        #expect(String(diff.runs.flatMap { diff.old[$0.old] }) == old)
        #expect(String(diff.runs.flatMap { $0.isChanged ? diff.new[$0.new] : diff.old[$0.old] }) == new)
    }

    @Test func findsSmallChangesFarApartInALongText() {
        let old = Array(0..<6000)
        let diff = SequenceDiff(from: old, to: old.map { [7, 3100, 5990].contains($0) ? -$0 : $0 })
        #expect(diff.runs.filter(\.isChanged).map(\.old) == [7..<8, 3100..<3101, 5990..<5991])
    }

    @Test func marksWordsAndFoldsUnchangedLines() {
        let rest = (1...20).map { "key\($0): 1\n" }.joined()
        let markup = DiffView(from: "tag: v1.2 <b>\n" + rest, to: "tag: v1.3 <b>\n" + rest).html.markup
        #expect(markup.contains("tag: v1.<del>2</del> &lt;b&gt;"))
        #expect(markup.contains("tag: v1.<ins>3</ins> &lt;b&gt;"))
        #expect(markup.contains("17 unchanged lines"))
    }

    @Test func saysHowManyLinesItLeavesOut() {
        let view = DiffView(from: "", to: String(repeating: "line\n", count: 2500))
        #expect(view.html.markup.contains("500 more changed lines"))
    }
}
