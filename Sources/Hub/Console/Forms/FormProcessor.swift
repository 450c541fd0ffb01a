import CorbelAPI
import Reports
import WebUI

/// Answers the submission of a ``Route/form(_:page:submit:)``.
struct FormProcessor: Sendable {
    /// How often a submission is built again because its object was written between reading and changing it.
    private static let maxAttempts = 4

    let page: Route.PageSource
    let submit: @Sendable (PageContext) async throws -> Submission

    func respond(_ context: PageContext) async throws -> Outcome {
        var context = context
        var status = 200
        do {
            if context.form.wantsPreview {
                let writes = try await submit(context).writes
                if !writes.isEmpty { context.form.preview = writes.map(\.yaml).joined(separator: "---\n") }
            } else if let outcome = try await apply(context) {
                return outcome
            }
        } catch let conflict as EditConflict {
            context.form.conflict = conflict.notice
            status = 409
        } catch let error where !(error is CancellationError) {
            context.form.problems = Self.problems(in: error)
            status = (error as? StatusError)?.code ?? 422
        }
        return .page(try await page(context), status: status)
    }

    /// Returns `nil` if the submission asks for the form again.
    private func apply(_ context: PageContext, attempt: Int = 1) async throws -> Outcome? {
        let submission = try await submit(context)
        var written: [Unstructured] = []
        for (index, write) in submission.writes.enumerated() {
            do {
                if let object = try await write.perform(with: context.client) { written.append(object) }
            } catch let error as StatusError where error.reason == .conflict {
                // Mostly a controller has written the status. Any other change is an `EditConflict` the next time.
                guard index == 0, attempt < Self.maxAttempts, context.upload == nil else { throw error }
                return try await apply(context, attempt: attempt + 1)
            }
        }
        return try await submission.completion?(written)
    }

    private static func problems(in error: any Error) -> [FormError.Problem] {
        switch error {
        case let error as FormError: return error.problems
        case let error as StatusError where error.reason == .invalid && !error.causes.isEmpty:
            return FormError(causesOf: error).problems
        case let error as StatusError:
            return FormError(error.message, field: error.reason == .alreadyExists ? "metadata.name" : "").problems
        case let error as UserFacingError:
            return [error.message, error.hint].filter { !$0.isEmpty }.map { FormError.Problem(field: "", message: $0) }
        default: return [FormError.Problem(field: "", message: "\(error)")]
        }
    }
}
