import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Deploying
import Manifests
import ProgramSupport
import Takeover

struct TakeoverCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "takeover", abstract: "Move Docker's projects and containers, or Swarm's stacks, to Warren or back.",
    discussion: example(
      "warren takeover --all --dry-run", "warren takeover shop", "warren takeover --undo shop",
      "warren takeover --swarm proxy -c proxy.yml --swarm shop -c shop.yml --dry-run",
      note: "Whatever shares a network or a volume moves together, and goes back together if a service fails."))

  @Argument(help: ArgumentHelp("Compose projects, or containers of 'docker run'.", valueName: "name"))
  var names: [String] = []
  @Flag(help: "Everything that Docker runs or would start at boot; with --undo, every takeover.") var all = false
  @Option(help: ArgumentHelp("A stack of the Swarm on the cluster's machines (repeatable).", valueName: "stack"))
  var swarm: [String] = []
  @Option(
    name: [.customShort("c"), .customLong("compose-file")],
    help: ArgumentHelp(
      "With --swarm: a file of the stack. Several stacks take one each, in order, or any number as STACK=FILE.",
      valueName: "file"),
    completion: .file(extensions: ["yaml", "yml"]))
  var files: [String] = []
  @Flag(help: "Show the plan, and change nothing.") var dryRun = false
  @Flag(help: "Continue although the files say something else than what Docker runs.") var acceptDifferences = false
  @Flag(help: "Deploy without the keys that Warren does not support.") var ignoreUnsupported = false
  @Option(
    help: ArgumentHelp("Where NAME/compose.yaml is written for a container that has no file.", valueName: "path"),
    completion: .directory)
  var directory = "."
  @Flag(help: "Go back to Docker, with the data that was written since the takeover.") var undo = false
  @Option(
    help: ArgumentHelp("With --undo: whose volumes Docker goes on with, if both may be wanted.", valueName: "side"))
  var keep: TakeoverUndo.Side?
  @OptionGroup var options: GlobalOptions

  func validate() throws {
    if !swarm.isEmpty, all || !names.isEmpty {
      throw ValidationError("give each stack of Swarm its own --swarm, and neither other names nor --all")
    }
    if swarm.isEmpty, all != names.isEmpty {
      throw ValidationError("name projects or containers, or give --all, but not both")
    }
    if swarm.isEmpty, !files.isEmpty { throw ValidationError("--compose-file needs --swarm") }
    if !swarm.isEmpty, !undo { _ = try stackFiles() }
    if keep != nil, !undo || all { throw ValidationError("--keep needs --undo and the name of a project") }
    if undo, acceptDifferences || ignoreUnsupported {
      throw ValidationError("--undo takes neither --accept-differences nor --ignore-unsupported")
    }
  }

  func run() async throws {
    let settings = options.settings
    try await options.withClient { client in
      switch (undo, swarm.isEmpty) {
      case (true, true): try await goBack(TakeoverSite(undoing: all ? nil : names, client, settings))
      case (true, false): try await goBack(TakeoverSite(swarmOf: client, settings))
      case (false, true): try await takeOver(TakeoverSite(client, settings))
      case (false, false):
        let sources = try stackFiles().map { stack, files in
          var source = try ProjectSource(ofSwarm: stack, files: files)
          try source.check(ignoringUnsupported: ignoreUnsupported)
          return source
        }
        try await takeover(at: TakeoverSite(swarmOf: client, settings)).run(swarm: sources)
      }
    }
  }

  /// Pairs each stack of `--swarm` with its files.
  private func stackFiles() throws -> [(stack: String, files: [String])] {
    let named = files.map(\.keyAndValue)
    let pairs: [(stack: String, files: [String])] =
      if named.allSatisfy({ swarm.contains($0.key) && !$0.value.isEmpty }) {
        swarm.map { stack in (stack, named.filter { $0.key == stack }.map(\.value)) }
      } else if swarm.count == files.count {
        zip(swarm, files).map { ($0, [$1]) }
      } else {
        swarm.map { ($0, swarm.count == 1 ? files : []) }
      }
    if Set(swarm).count < swarm.count { throw ValidationError("--swarm names a stack twice") }
    guard let bare = pairs.first(where: \.files.isEmpty) else { return pairs }
    throw ValidationError(
      "stack \(bare.stack) needs the file that it was deployed from; give one -c FILE for each stack, or -c STACK=FILE")
  }

  private func takeover(at site: TakeoverSite) -> TakeoverRun {
    TakeoverRun(
      site: site, waitOptions: options.settings, isDryRun: dryRun, acceptsDifferences: acceptDifferences,
      acceptFlag: "--accept-differences")
  }

  private func takeOver(_ site: TakeoverSite) async throws {
    let deployed = Set(try await site.client.allServices(options.callOptions).compactMap(\.stack))
    _ = try await takeover(at: site).run(
      choosing: { server in
        guard all else { return try names.map(server.stack(named:)) }
        let left = Set(server.containers.map(\.stack)).subtracting(server.activeStacks).subtracting(deployed).sorted()
        if !left.isEmpty { Terminal.notes(["left with Docker unless you name them: \(left.joined(separator: ", "))"]) }
        if server.activeStacks.isEmpty { Terminal.note("Docker runs nothing, so nothing is taken over") }
        return server.activeStacks
      },
      reading: { group, server in
        try group.stacks.map { stack in
          var source = try ProjectSource(finding: stack, in: server, orIn: directory.realPath)
          try source.check(ignoringUnsupported: ignoreUnsupported)
          return source
        }
      })
    guard all else { return }
    let answer = try await DockerRemoval(site: site, directory: directory.realPath, isDryRun: dryRun).answer()
    answer.forEach(dryRun ? Terminal.safeLine : Terminal.safeNote)
  }

  private func goBack(_ site: TakeoverSite) async throws {
    try await site.exclusively { flag in
      for record in try await site.records(matching: all ? nil : names + swarm) {
        try flag.check()
        var undo = TakeoverUndo(record, at: site)
        undo.keeps = keep
        if dryRun {
          let volumes = try await undo.volumesToCopyBack().map { "copy volume \($0.title) back" }
          Terminal.safeLine("Going back to \(record.origin) would:")
          for line in volumes + ["delete \(record.title) in Warren, and start \(record.origin)'s containers"] {
            Terminal.safeLine("  \(line)")
          }
        } else {
          Terminal.safeNote("✓ Returned to \(record.origin): \(record.title); \(try await undo.run())")
        }
      }
    }
  }
}

extension TakeoverUndo.Side: Choice {}
