import HTML
import WebUI

/// The layers of a profile or a cluster as a stack: the first layer, such as the operating system, is at the bottom.
struct LayerStack {
    struct Layer {
        var name: String
        /// The type: `os`, `k8s`, `cni`, `csi` or `addon`. It is shown, and selects the colour.
        var type: String
        /// What the layer is built from, such as a pack and its version.
        var detail = ""
        /// Where the name leads.
        var link: String?
        /// Shown in place of the name, such as a button within a form.
        var control: HTML?
        /// Whether the page shows this layer.
        var isCurrent = false
        /// Shown at the end of the row: a badge or buttons.
        var accessory = HTML()
    }

    /// The layers in installation order.
    let layers: [Layer]

    var html: HTML {
        HTML("ol", .class("layer-stack"), Attribute("reversed"), Attribute("aria-label", "Layers, top to bottom")) {
            HTML(layers.reversed().map(row))
        }
    }

    private func row(_ layer: Layer) -> HTML {
        let name = layer.link.map { HTML("a", .href($0)) { layer.name } } ?? HTML(text: layer.name)
        let current = layer.isCurrent ? Attribute("aria-current", "true") : nil
        return HTML("li", .class("layer layer-\(layer.type)"), current) {
            HTML("span", .class("layer-type")) { layer.type }
            HTML("span", .class("layer-text")) {
                HTML("strong") { layer.control ?? name }
                HTML("small") { layer.detail }
            }
            HTML("span", .class("layer-accessory")) { layer.accessory }
        }
    }
}
