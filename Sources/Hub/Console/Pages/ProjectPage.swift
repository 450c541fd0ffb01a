import HTML

/// Prompts for a project if the user may not see all of them.
struct ProjectPage: Page {
    let section: Section?
    let isLive = false

    let title = "Which project?"

    var content: HTML {
        HTML("section", .class("card narrow")) {
            HTML("h1") { title }
            HTML("p") { "You do not have access to all projects. Enter the name of yours." }
            HTML("p") { "If you do not have one yet, an administrator can give you a role in a project." }
            HTML("form") {
                HTML("label", Attribute("for", "project")) { "Project" }
                HTML("input", Attribute("id", "project"), Attribute("name", "project"), Attribute("required"))
                HTML("button", .class("primary")) { "Show" }
            }
        }
    }
}
