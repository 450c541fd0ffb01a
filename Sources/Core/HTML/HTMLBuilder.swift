/// Builds the content of an element from fragments and strings. Strings are escaped.
@resultBuilder
public enum HTMLBuilder {
    public static func buildExpression(_ fragment: HTML) -> HTML { fragment }
    public static func buildExpression(_ text: String) -> HTML { HTML(text: text) }
    public static func buildBlock(_ fragments: HTML...) -> HTML { HTML(fragments) }
    public static func buildOptional(_ fragment: HTML?) -> HTML { fragment ?? HTML() }
    public static func buildEither(first fragment: HTML) -> HTML { fragment }
    public static func buildEither(second fragment: HTML) -> HTML { fragment }
    public static func buildArray(_ fragments: [HTML]) -> HTML { HTML(fragments) }
}
