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
    commandName: "takeover", abstract: "Move Docker's projects and containers on this machine to Warren, or back.",
    discussion: example(
      "warren takeover --all --dry-run", "warren takeover shop", "warren takeover --undo shop",
      note: "Whatever shares a network or a volume moves together, and goes back together if a service fails."))

  @Argument(help: ArgumentHelp("Compose projects, or containers of 'docker run'.", valueName: "name"))
  var names: [String] = []
  @Flag(help: "Everything that Docker runs or would start at boot; with --undo, every takeover.") var all = false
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
    if all != names.isEmpty { throw ValidationError("name projects or containers, or give --all, but not both") }
    if keep != nil, !undo || all { throw ValidationError("--keep needs --undo and the name of a project") }
    if undo, acceptDifferences || ignoreUnsupported {
      throw ValidationError("--undo takes neither --accept-differences nor --ignore-unsupported")
    }
  }

  func run() async throws {
    try await options.withClient { client in
      let site = try await TakeoverSite(client, options.settings)
      if undo { try await goBack(site) } else { try await takeOver(site) }
    }
  }

  private func takeOver(_ site: TakeoverSite) async throws {
    let takeover = TakeoverRun(
      site: site, waitOptions: options.settings, isDryRun: dryRun, acceptsDifferences: acceptDifferences,
      acceptFlag: "--accept-differences")
    let deployed = Set(try await site.client.allServices(options.callOptions).compactMap(\.stack))
    _ = try await takeover.run(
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
      for record in try site.records.matching(all ? nil : names) {
        try flag.check()
        var undo = TakeoverUndo(record, at: site)
        undo.keeps = keep
        if dryRun {
          let volumes = try await undo.volumesToCopyBack().map { "copy volume \($0.title) back" }
          Terminal.safeLine("Going back to Docker would:")
          for line in volumes + ["delete \(record.title) in Warren, and start Docker's containers"] {
            Terminal.safeLine("  \(line)")
          }
        } else {
          Terminal.safeNote("✓ Returned to Docker: \(record.title); \(try await undo.run())")
        }
      }
    }
  }
}

extension TakeoverUndo.Side: Choice {}
