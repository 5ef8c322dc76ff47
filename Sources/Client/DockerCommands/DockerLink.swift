/// Warren's command line, which may have been given to a link named `docker` or `docker-compose`.
package struct DockerLink {
  /// The arguments, after the subcommand that the link stands for, and without `-H`.
  package let arguments: [String]
  /// The link's `-H` or `DOCKER_HOST`, or else its `DOCKER_CONTEXT`. Nil for a local socket, and if Warren was run
  /// under its own name.
  package let remoteHost: String?

  package init(_ commandLine: [String], dockerHost: String? = nil, dockerContext: String? = nil) {
    let links = ["docker": ["docker"], "docker-compose": ["docker", "compose"]]
    let program = commandLine.first?.split(separator: "/").last.map(String.init) ?? ""
    var words = commandLine.dropFirst()
    guard let subcommand = links[program] else {
      arguments = Array(words)
      remoteHost = nil
      return
    }
    var host = dockerHost ?? dockerContext ?? ""
    var contexts: [String] = []
    while let option = words.first?.wholeMatch(of: /(-H|--host(?==|$)|-c|--context(?==|$))=?(.*)/),
      !option.2.isEmpty || words.count > 1
    {
      words.removeFirst()
      let value = option.2.isEmpty ? words.removeFirst() : String(option.2)
      if option.1 == "-H" || option.1 == "--host" { host = value } else { contexts += ["--context", value] }
    }
    arguments = subcommand + contexts + words
    let isLocal = ["", "default"].contains(host) || ["unix://", "fd://", "/"].contains(where: host.hasPrefix)
    remoteHost = isLocal ? nil : host
  }
}
