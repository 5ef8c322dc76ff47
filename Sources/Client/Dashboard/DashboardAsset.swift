/// A static file of the web dashboard. The build embeds these files from the `Assets` directory in the binary.
struct DashboardAsset {
  private static let scripts: [String: [UInt8]] = [
    "actions.js": PackageResources.actions_js,
    "advice.js": PackageResources.advice_js,
    "ansi.js": PackageResources.ansi_js,
    "app.js": PackageResources.app_js,
    "chart.js": PackageResources.chart_js,
    "charts.js": PackageResources.charts_js,
    "dom.js": PackageResources.dom_js,
    "lists.js": PackageResources.lists_js,
    "logbuffer.js": PackageResources.logbuffer_js,
    "login.js": PackageResources.login_js,
    "logpane.js": PackageResources.logpane_js,
    "logs.js": PackageResources.logs_js,
    "network.js": PackageResources.network_js,
    "nodes.js": PackageResources.nodes_js,
    "overview.js": PackageResources.overview_js,
    "placement.js": PackageResources.placement_js,
    "problems.js": PackageResources.problems_js,
    "scales.js": PackageResources.scales_js,
    "server.js": PackageResources.server_js,
    "services.js": PackageResources.services_js,
    "stacks.js": PackageResources.stacks_js,
    "state.js": PackageResources.state_js,
    "widgets.js": PackageResources.widgets_js,
  ]

  let type: String
  let bytes: [UInt8]

  init?(named name: String) {
    switch name {
    case "": (type, bytes) = ("text/html; charset=utf-8", PackageResources.index_html)
    case "style.css": (type, bytes) = ("text/css; charset=utf-8", PackageResources.style_css)
    case "icon.svg": (type, bytes) = ("image/svg+xml", PackageResources.icon_svg)
    case "touch.png": (type, bytes) = ("image/png", PackageResources.touch_png)
    case "manifest.json": (type, bytes) = ("application/manifest+json", PackageResources.manifest_json)
    default:
      guard let script = Self.scripts[name] else { return nil }
      (type, bytes) = ("text/javascript; charset=utf-8", script)
    }
  }
}
