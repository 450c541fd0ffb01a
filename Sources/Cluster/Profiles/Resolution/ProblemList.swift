import CorbelAPI
import Revisions

/// The problems that a check finds, each listed once.
///
/// A text of a megabyte can have tens of thousands. One is enough to refuse it, so a check stops once the list is full.
struct ProblemList {
    /// The number of problems, including repeated ones.
    private static let limit = 50

    private var problems: [ProfileProblem] = []
    private var count = 0

    init(_ problems: [ProfileProblem] = []) { append(contentsOf: problems) }

    var isEmpty: Bool { problems.isEmpty }
    var isFull: Bool { count >= Self.limit }

    /// The problems for the user, with a last one that says so if there may be more.
    var listed: [ProfileProblem] {
        guard isFull, let last = problems.last else { return problems }
        let rest = ProfileProblem(
            last.reason, profile: last.profile, field: last.field, "there may be more problems: correct these first")
        return problems + [rest]
    }

    mutating func append(_ problem: ProfileProblem) {
        guard !isFull else { return }
        count += 1
        let problem = problem.abridged
        if !problems.contains(problem) { problems.append(problem) }
    }

    mutating func append(contentsOf problems: [ProfileProblem]) {
        for problem in problems { append(problem) }
    }
}

extension ProfileProblem {
    /// The problem with long texts cut. Keys, macros and names can be as long as the text that contains them.
    fileprivate var abridged: ProfileProblem {
        var problem = self
        problem.path = path?.abridged
        problem.message = message.abridged
        problem.field = field.abridged
        if let text = value?.stringValue { problem.value = .string(text.abridged) }
        return problem
    }
}

extension String {
    fileprivate var abridged: String {
        let limit = 2000
        return utf8.count <= limit ? self : String(unicodeScalars.prefix(limit)) + "…"
    }
}
