// ParserFuzzer              lists the parsers
// ParserFuzzer NAME DIR …   writes the parser's samples to DIR, and runs libFuzzer with DIR and the other arguments
import Dispatch
import FoundationEssentials
import FuzzTargets

@_silgen_name("LLVMFuzzerRunDriver")
func runLibFuzzer(
    _ count: inout Int32, _ arguments: inout UnsafeMutablePointer<UnsafeMutablePointer<CChar>?>,
    _ test: @convention(c) (UnsafePointer<UInt8>, Int) -> Int32
) -> Int32

enum Selected {
    static let target = FuzzTarget.all.first { $0.name == CommandLine.arguments.dropFirst().first }
}

/// libFuzzer's library refers to this name, although its own `main` is not used.
@_cdecl("LLVMFuzzerTestOneInput")
public func parse(_ bytes: UnsafePointer<UInt8>, _ length: Int) -> Int32 {
    let input = Array(UnsafeBufferPointer(start: bytes, count: length))
    let end = DispatchSemaphore(value: 0)
    Task.detached {
        try? await Selected.target?.parse(input)
        end.signal()
    }
    end.wait()
    return 0
}

if let target = Selected.target, let corpus = CommandLine.arguments.dropFirst(2).first {
    for (index, sample) in try target.samples().enumerated() {
        try Data(sample).write(to: URL(filePath: "\(corpus)/sample-\(index)"))
    }
    var (count, arguments) = (CommandLine.argc - 1, CommandLine.unsafeArgv + 1)
    _ = runLibFuzzer(&count, &arguments) { parse($0, $1) }
} else {
    for target in FuzzTarget.all { print(target.name) }
}
