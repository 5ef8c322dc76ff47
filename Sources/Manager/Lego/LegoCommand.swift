import ClusterModel

/// The arguments, variables and files of an order. Paths are relative to lego's working directory.
struct LegoCommand {
  let order: LegoOrder
  let isVersion5: Bool

  private var common: [String] {
    ["--path=.", "--accept-tos", "--server=\(order.settings.acmeServer)", "--email=\(order.settings.email)"]
  }

  var run: [String] {
    let options = common + order.names.map { "--domains=\($0)" } + challenge
    return isVersion5 ? ["run"] + options : options + ["run"]
  }

  var register: [String] { ["accounts", "register"] + common }

  private var challenge: [String] {
    // The web root only keeps lego from opening a port. It is never served: each node computes the response itself.
    guard let dns = order.dns else { return ["--http", "--http.webroot=."] }
    let options = ["--dns=\(dns.provider)"] + dns.resolvers.map { "--dns.resolvers=\($0)" }
    guard dns.skipsPropagationCheck else { return options }
    return options
      + (isVersion5 ? ["--dns.propagation.disable-ans", "--dns.propagation.disable-rns"] : ["--dns.disable-cp"])
  }

  /// Returns lego's environment, which inherits only the proxy settings from the daemon.
  func environment(inheriting daemon: [String: String]) -> [String: String] {
    var variables = daemon.filter { ["HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY"].contains($0.key.uppercased()) }
    variables.merge(order.variables) { $1 }
    if !order.settings.acmeCA.isEmpty { variables["LEGO_CA_CERTIFICATES"] = "ca.pem" }
    return variables
  }

  var files: [String: String] { ["ca.pem": order.settings.acmeCA] }

  /// The files of the ACME account. lego finds the account by its key, so only the key has to be stored.
  var accountFiles: [String: String] {
    var files = [accountKey: order.accountKey]
    if isVersion5 { files["\(account)/account.json"] = #"{"email": "\#(order.settings.email)"}"# }
    return files
  }

  var accountKey: String { "\(account)/\(isVersion5 ? "" : "keys/")\(order.settings.email).key" }

  /// The path of the issued certificate and its key, without the extension.
  var result: String { "certificates/" + (order.names.first ?? "").replacing("*", with: "_") }

  private var account: String {
    let host = order.settings.acmeServer.dropFirst("https://".count).prefix { !"/?#".contains($0) }
    return "accounts/\(host.replacing(":", with: "_"))/\(order.settings.email)"
  }
}
