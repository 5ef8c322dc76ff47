package import ClientKit
import ClusterModel

/// Warren's command line, which may have been given to a link named `docker` or `docker-compose`.
package struct DockerLink {
  /// The arguments, after the subcommand that the link stands for, and without `-H`.
  package let arguments: [String]
  /// `-H`, or else `DOCKER_HOST` or `DOCKER_CONTEXT`. Only for the link and `warren docker`: other commands leave those
  /// variables to the builder.
  package private(set) var host: ClusterTarget.DockerHost?

  /// - Throws: `invalidArgument` if `-H` and `--context` are both given.
  package init(_ commandLine: [String], dockerHost: String? = nil, dockerContext: String? = nil) throws {
    let links = ["docker": ["docker"], "docker-compose": ["docker", "compose"]]
    let program = commandLine.first?.split(separator: "/").last.map(String.init) ?? ""
    var words = commandLine.dropFirst()
    guard let subcommand = links[program] ?? (words.first == "docker" ? [words.removeFirst()] : nil) else {
      arguments = Array(words)
      return
    }
    var stated: String?
    var contexts: [String] = []
    while let option = words.first?.wholeMatch(of: /(-H|--host(?==|$)|-c|--context(?==|$))=?(.*)/),
      !option.2.isEmpty || words.count > 1
    {
      words.removeFirst()
      let value = option.2.isEmpty ? words.removeFirst() : String(option.2)
      if option.1 == "-H" || option.1 == "--host" { stated = value } else { contexts += ["--context", value] }
    }
    arguments = subcommand + contexts + words
    if stated != nil, !contexts.isEmpty {
      throw WarrenError(.invalidArgument, "-H and --context both name a cluster; nothing was changed; leave one out")
    }
    let choices = [stated, dockerHost, dockerContext].compactMap(\.self)
    guard contexts.isEmpty, let chosen = choices.first(where: { !$0.isEmpty }) else { return }
    let isLocal = chosen == "default" || ["unix://", "fd://", "/"].contains(where: chosen.hasPrefix)
    host = isLocal ? .local : .remote(chosen)
  }
}
