import WebUI

extension Asset {
    static let style = Asset.stylesheet(adding: [
        PackageResources.audit_css, PackageResources.clusters_css, PackageResources.diff_css,
        PackageResources.fleet_css, PackageResources.layers_css, PackageResources.profiles_css,
        PackageResources.updates_css, PackageResources.workloads_css,
    ])
    static let script = Asset.module(adding: [
        PackageResources.clusters_js, PackageResources.profiles_js, PackageResources.streams_js,
        PackageResources.charts_js,
    ])
    static let all = [style, script, icon]
}
