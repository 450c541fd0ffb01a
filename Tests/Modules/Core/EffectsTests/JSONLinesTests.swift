import CorbelAPI
import Effects
import Testing

@Suite("Lines of JSON")
struct JSONLinesTests {
    @Test("Lines are found wherever the chunks are divided", arguments: [1, 2, 3, 7, 100])
    func splitsAcrossChunks(chunkSize: Int) throws {
        let text = Array("{\"a\":1}\n\n{\"b\":2}\n{}\nrest".utf8)
        var lines = JSONLines(limit: 100)
        var found: [String] = []
        for start in stride(from: 0, to: text.count, by: chunkSize) {
            try lines.append(Array(text[start..<min(start + chunkSize, text.count)]))
            while let line = lines.next() { found.append(String(decoding: line, as: UTF8.self)) }
        }
        #expect(found == ["{\"a\":1}", "{\"b\":2}", "{}"])
    }

    @Test("The length of a line is limited")
    func limitsLineLength() {
        var lines = JSONLines(limit: 10)
        #expect(throws: StatusError.self) { try lines.append([UInt8](repeating: 0x20, count: 11)) }
    }
}
