import HTML

/// Prompts for a token, or links to the identity provider.
struct SignInPage: Page {
    /// The page to open after signing in.
    var destination = ConsolePath.root
    /// The user who is already signed in: a link must not switch to another user without confirmation.
    var user: String?
    /// The name of the identity provider, if there is one.
    var provider: String?
    /// Why the last attempt failed.
    var error: String?

    let title = "Sign in"
    let section: Section? = nil
    let isLive = false

    var content: HTML {
        HTML("section", .class("card narrow")) {
            HTML("h1") { "Sign in" }
            if let user { HTML("p") { "You are signed in as \(user). To switch users, sign in as another one." } }
            if let error { HTML("p", .class("notice danger")) { error } }
            if let provider {
                HTML("a", .class("primary"), .href(ConsolePath.provider(before: destination))) {
                    "Sign in with \(provider)"
                }
            }
            HTML(
                "form", Attribute("method", "post"), Attribute("action", ConsolePath.signIn),
                Attribute("id", "sign-in"),
                user.map { Attribute("data-user", $0) }
            ) {
                HTML.hidden("to", destination)
                HTML("label", Attribute("for", "token")) { provider == nil ? "Token" : "Or with a token" }
                HTML(
                    "input", Attribute("id", "token"), Attribute("name", "token"), Attribute("type", "password"),
                    Attribute("autocomplete", "off"), Attribute("required"), Attribute("autofocus"))
                HTML("button", .class("primary")) { "Sign in" }
            }
            HTML("p") {
                "On the hub's machine, "
                HTML("code") { "corbel console --data-dir DIR" }
                " prints an address that signs you in, and "
                HTML("code") { "corbel token --data-dir DIR --user NAME" }
                " creates a token for another user."
            }
        }
    }
}
