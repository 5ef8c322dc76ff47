import ArgumentParser
import ClusterModel
import GRPCCore
import Manifests
import Testing

@testable import ClientCommands
@testable import ClientKit
@testable import CommandKit
@testable import WarrenCommands

@Suite struct CommandTreeTests {
  static func commands(under command: any ParsableCommand.Type) -> [any ParsableCommand.Type] {
    let configuration = command.configuration
    let children = configuration.subcommands + configuration.groupedSubcommands.flatMap(\.subcommands)
    return [command] + children.flatMap { commands(under: $0) }
  }

  @Test func `The help of every command has a summary and an example`() {
    let all = Self.commands(under: WarrenCommand.self)
    #expect(all.count > 25)
    for command in all {
      #expect(command.configuration.abstract.hasSuffix("."), "\(command)")
      #expect(command.configuration.discussion.contains("Example:\n  "), "\(command)")
      #expect(command.configuration.discussion.contains("warren"), "\(command)")
    }
  }

  private func outcome(_ arguments: [String]) async -> (message: String?, code: Int32) {
    do {
      var command = try await WarrenCommand.asyncParseAsRoot(arguments)
      // A request for help parses as a command of its own, which throws the text.
      if arguments.contains("--help") { try command.run() }
      return (nil, 0)
    } catch { return ExitCodes.outcome(of: error, root: WarrenCommand.self) }
  }

  @Test(arguments: [
    (["service", "create", "a", "--image", "web", "--bogus"], "--bogus"), (["service", "create", "a"], "--image"),
    (["nonsense"], "nonsense"),
    (["service", "create", "a", "--image", "web", "--publish", "70000:80"], "70000"),
    (["service", "scale", "a", "--replicas", "-1"], "'-1'"),
    (["service", "create", "a", "--image", "web", "--env", "FOO"], "'FOO'"),
    (["service", "create", "a", "--image", "web", "--restart", "often"], "often"),
    (["service", "create", "a", "--image", "web", "--mode", "global", "--replicas", "2"], "--replicas"),
    (["service", "exec", "a"], "no command"),
    (["service", "list", "-o", "xml"], "xml"), (["events", "--kind", "x"], "x"),
    (["service", "create", "a", "--image", "web", "--cpus", "-1"], "'-1'"),
    (["service", "list", "--timeout", "0"], "--timeout"),
    (["service", "create", "a", "--image", "web", "--stop-timeout", "-1s"], "'-1s'"),
    (["service", "list", "--socket", ""], "--socket"),
    (["service", "list", "--socket", "/s", "--manager", "h:1"], "--manager"),
    (["cluster", "init", "--data-dir", ""], "--data-dir"),
    (["cluster", "recover", "--data-dir", ""], "--data-dir"),
    (["doctor", "--containerd-address", ""], "--containerd-address"),
    (["service", "exec", "web", "--task", "x", "--", "ls"], "before the name"),
    (["service", "exec", "", "ls"], "no service"),
  ]) func `A usage error is one line that names what is wrong, and exits with 2`(arguments: [String], words: String)
    async throws
  {
    let (message, code) = await outcome(arguments)
    let text = try #require(message)
    #expect(code == 2)
    #expect(text.hasPrefix("error: ") && text.contains(words) && text.contains("--help'"), "\(text)")
    #expect(!text.contains("\n") && !text.contains(".;"))
  }

  @Test func `Error messages redact join tokens but not SHA-256 digests`() async throws {
    let token = String(repeating: "0af1", count: 16)
    let text = try #require(await outcome(["worker", "start", "--manager", "m1:8080", token]).message)
    #expect(text.contains("'<token>'") && !text.contains(token), "\(text)")
    for copy in [String(token.dropLast()), token + "0"] {
      #expect(await outcome(["worker", "start", copy]).message?.contains(copy) == false)
    }
    let half = String(token.prefix(32))
    #expect(await outcome(["worker", "start", "--manager", "m1:8080", half, half]).message?.contains(half) == false)
    let serial = WarrenError(.notFound, "no certificate has the number \(half)")
    #expect(ExitCodes.outcome(of: serial, root: WarrenCommand.self).message?.contains(half) == true)
    let file = WarrenError(.notFound, "--token-file \(token) cannot be read")
    #expect(
      ExitCodes.outcome(of: file, root: WarrenCommand.self).message == "error: --token-file <token> cannot be read")
    let packs = ["/backups/volumes/data/0a/\(token)", "pack \(token)", "want \(token), got \(token)"]
    for name in ["web@sha256:\(token)", "blobs/sha256/\(token)", "\(token)/layer.tar"] + packs {
      let image = WarrenError(.notFound, "\(name) is not there")
      #expect(ExitCodes.outcome(of: image, root: WarrenCommand.self).message?.contains(token) == true)
    }
  }

  @Test(arguments: [
    ["service", "create", "a", "--image", "web", "--env", "DB PASSWORD=hunter2"],
    ["service", "update", "a", "--env-add", "DB: hunter2"],
    ["service", "exec", "-e", "DB hunter2==", "a", "ls"],
  ]) func `The error for a malformed variable shows its name but not its value`(arguments: [String]) async throws {
    let (message, code) = await outcome(arguments)
    let text = try #require(message)
    #expect(code == 2 && text.contains("'DB'") && !text.contains("hunter2"), "\(text)")
  }

  @Test func `A request for help prints the options and exits with 0`() async throws {
    let (message, code) = await outcome(["service", "create", "--help"])
    #expect(code == 0)
    #expect(try #require(message).contains("--publish"))
  }

  @Test func `Every kind of failure has its exit code`() {
    let codes = Dictionary(uniqueKeysWithValues: WarrenError.Code.allCases.map { ($0, ExitCodes.code(of: $0)) })
    #expect(
      codes[.invalidArgument] == 2 && codes[.notFound] == 3 && codes[.alreadyExists] == 4 && codes[.conflict] == 4)
    #expect(
      codes[.unavailable] == 5 && codes[.deadlineExceeded] == 6 && codes[.permissionDenied] == 7
        && codes[.unauthenticated] == 7)
    #expect(codes[.internalError] == 1 && codes[.unimplemented] == 1)
    #expect(ExitCodes.outcome(of: WarrenError(.notFound, "a\nb"), root: WarrenCommand.self) == ("error: a b", 3))
    #expect(
      ExitCodes.outcome(of: RPCError(code: .unavailable, message: "gone"), root: WarrenCommand.self) == (
        "error: gone", 5
      ))
    #expect(ExitCodes.outcome(of: ExitCode(42), root: WarrenCommand.self) == (nil, 42))
  }

  @Test func `All flags of service create end up in the spec`() async throws {
    let parsed = try await WarrenCommand.asyncParseAsRoot(
      [
        "service", "create", "web", "--image", "nginx", "--replicas", "3", "--env", "A=b", "--publish",
        "127.0.0.1:8080:80", "--mount", "/a:/b:ro",
        "--tmpfs", "/t:size=1m", "--cpus", "0.5", "--memory", "64MiB", "--reserve-cpus", "0.25", "--reserve-memory",
        "32MiB", "--constraint",
        "node.labels.zone==a", "--max-per-node", "2", "--restart", "on-failure", "--restart-max", "4",
        "--restart-delay", "2s", "--restart-window",
        "1m",
        "--stop-timeout", "3s", "--stop-signal", "int", "--user", "1:2", "--workdir", "/w", "--label", "k=v",
        "--read-only", "--cap-add", "net_admin",
        "--cap-drop", "ALL", "--device", "/dev/null", "--init", "--ulimit", "nofile=9", "--hostname", "h",
        "--entrypoint", "/e", "--network",
        "bridge",
        "--allow-new-privileges", "--pids-limit", "7", "--detach", "--", "run", "--flag",
      ])
    let spec = try #require(parsed as? ServiceCreate).spec()
    var container = ContainerSpec(image: "nginx")
    (container.entrypoint, container.args, container.env, container.user) = (["/e"], ["run", "--flag"], ["A=b"], "1:2")
    (container.workingDirectory, container.hostname, container.readOnly, container.initProcess) = (
      "/w", "h", true, true
    )
    container.mounts = [
      Mount(kind: .bind, source: "/a", target: "/b", readOnly: true),
      Mount(kind: .tmpfs, target: "/t", tmpfsSizeBytes: 1 << 20),
    ]
    (container.capAdd, container.capDrop, container.devices) = (["NET_ADMIN"], ["ALL"], ["/dev/null"])
    (container.stopSignal, container.stopGrace, container.allowNewPrivileges) = ("SIGINT", .seconds(3), true)
    container.ulimits = [Ulimit(name: "nofile", soft: 9, hard: 9)]
    var task = TaskSpec(container: container)
    task.limits = Resources(nanoCPUs: 500_000_000, memoryBytes: 64 << 20)
    task.reservations = Resources(nanoCPUs: 250_000_000, memoryBytes: 32 << 20)
    (task.restart.condition, task.restart.maxAttempts, task.restart.delay, task.restart.window) = (
      .onFailure, 4, .seconds(2), .seconds(60)
    )
    (task.placement.constraints, task.placement.maxPerNode, task.pidsLimit) = (["node.labels.zone==a"], 2, 7)
    task.ports = [PublishedPort(hostIP: "127.0.0.1", hostPort: 8080, containerPort: 80)]
    var expected = ServiceSpec(name: "web", mode: .replicated(replicas: 3), task: task)
    expected.labels = ["k": "v"]
    #expect(spec == expected)
    try spec.validate()
  }

  @Test func `Service exec accepts its command with or without the -- separator`() async throws {
    for arguments in [
      ["service", "exec", "-i", "web", "ls", "-l"], ["service", "exec", "-i", "web", "--", "ls", "-l"],
    ] {
      let exec = try #require(try await WarrenCommand.asyncParseAsRoot(arguments) as? ServiceExec)
      #expect(exec.interactive && !exec.tty && exec.name == "web" && exec.arguments == ["ls", "-l"])
    }
  }

  /// The words of each `warren` command in an example, without the shell's pipes and redirections.
  private static func commandLines(in example: Substring) -> [[String]] {
    var commands: [[String]] = [[]]
    for match in example.matches(of: /(?:'[^']*'|"[^"]*"|\$\([^)]*\)|[^\s'"])+/) {
      let word = String(match.0)
      if word == "#" { break }
      if ["|", "&&"].contains(word) || word.hasPrefix("<") || word.hasPrefix(">") {
        commands.append([])
      } else {
        commands[commands.count - 1].append(word.replacing(/'([^']*)'|"([^"]*)"/) { $0.1 ?? $0.2 ?? "" })
      }
    }
    return commands.compactMap { words in words.firstIndex(of: "warren").map { Array(words[($0 + 1)...]) } }
  }

  @Test func `Every example in the help parses as a command`() async throws {
    let discussions = Set(Self.commands(under: WarrenCommand.self).map { $0.configuration.discussion })
    let examples = discussions.flatMap { $0.split(separator: "Example:\n").last?.split(separator: "\n") ?? [] }
    let commandLines = Set(examples.flatMap(Self.commandLines))
    #expect(commandLines.count > 200)
    for words in commandLines {
      await #expect(throws: Never.self, "warren \(words.joined(separator: " "))") {
        _ = try await WarrenMain.parse(words)
      }
    }
  }

  @Test func `The help for service create groups its options under section headings`() async throws {
    let shown = await ParseScope.$showsTitles.withValue(true) { await outcome(["service", "create", "--help"]) }
    let help = try #require(shown.message)
    for section in ServiceField.Section.allCases { #expect(help.contains("\n\(section.rawValue.uppercased()):\n")) }
  }

  @Test func `The fast parser, which skips unused options, gives the same service spec as the full one`() async throws {
    let words = [
      "service", "update", "web", "--image=a", "-r", "3", "--no-init", "--env-add", "A=1", "--cap-add-rm", "KILL",
      "--readiness", "tcp://:80", "--readiness-retries=2", "--", "sh", "--user",
    ]
    let specs = try await [WarrenMain.parse(words), WarrenCommand.asyncParseAsRoot(words)].map { command in
      var spec = ServiceSpec(name: "web", task: TaskSpec(container: ContainerSpec(image: "b")))
      spec.task.container.capAdd = ["KILL"]
      try #require(command as? ServiceUpdate).applyFields(to: &spec)
      return spec
    }
    #expect(specs[0] == specs[1] && specs[0].task.readiness?.retries == 2)
  }

  @Test func `A misspelt option gets a suggestion`() async {
    let error = await #expect(throws: (any Error).self) {
      _ = try await WarrenMain.parse(["service", "create", "web", "--image", "a", "--hostnme", "b"])
    }
    #expect(
      error.flatMap { ExitCodes.outcome(of: $0, root: WarrenCommand.self).message }?.contains("--hostname") == true)
  }
}
