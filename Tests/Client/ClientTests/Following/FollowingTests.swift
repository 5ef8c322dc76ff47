import ClientKit
import ClusterModel
import Foundation
import Testing

@testable import Deploying
@testable import Following

@Suite struct FollowStepTests {
  private var facts: FollowStep.Facts

  init() {
    var source = StackSource(node: "n1", checkout: "/srv", directory: "/srv/shop")
    source.inputs = ["/srv/shop/compose.yaml", "/srv/shop/conf"]
    facts = FollowStep.Facts(source: source, changed: [], changedSinceFailure: [])
  }

  @Test mutating func onlyAChangeOfAnInputIsDeployed() {
    facts.changed = ["/srv/shop/README.md", "/srv/shop/conf.example"]
    #expect(FollowStep(facts) == .unchanged)
    facts.changed = ["/srv/shop/conf/site"]
    #expect(FollowStep(facts) == .deploy(changed: facts.changed))
  }

  @Test mutating func anUnknownCommitAndAnUnfinishedDeployAreDeployed() {
    facts.source.isUnfinished = true
    #expect(FollowStep(facts) == .deploy(changed: []))
    facts.source.isUnfinished = false
    facts.changed = nil
    #expect(FollowStep(facts) == .deploy(changed: nil))
  }

  @Test mutating func aFailureWaitsForAChangeOfTheFilesThatItsCommitHas() {
    var failure = FollowFailure(.failed, commit: "b2", reason: "")
    failure.inputs = ["/srv/shop/new"]
    facts.source.failure = failure
    facts.changed = ["/srv/shop/compose.yaml"]
    #expect(FollowStep(facts) == .stillFailed(failure))
    facts.changedSinceFailure = ["/srv/shop/new/Dockerfile"]
    #expect(FollowStep(facts) == .deploy(changed: facts.changed))
  }

  @Test mutating func anOutageIsTriedAgainUnlessTheOwnerHasActed() {
    facts.source.failure = FollowFailure(.outage, commit: "b2", reason: "")
    facts.changed = ["/srv/shop/compose.yaml"]
    #expect(FollowStep(facts) == .deploy(changed: facts.changed))
    facts.hold = "stopped"
    #expect(FollowStep(facts) == .held("stopped"))
  }
}

extension FollowStepTests {
  @Test mutating func aRevertOfACommitThatWasNeverDeployedDeploysNothing() {
    facts.source.failure = FollowFailure(.failed, commit: "b2", reason: "")
    facts.changedSinceFailure = ["/srv/shop/conf/site"]
    #expect(FollowStep(facts) == .deploy(changed: []))
    facts.source.failure?.isBeforeDeploy = true
    #expect(FollowStep(facts) == .unchanged)
  }

  @Test mutating func theDelayAfterAnOutageGrowsToAnHour() {
    var failure = FollowFailure(.outage, commit: "b2", reason: "")
    facts.changed = ["/srv/shop/compose.yaml"]
    var attempts: [Int] = []
    for minutes in stride(from: 0, through: 300, by: 5) {
      facts.source.failure = failure
      facts.now = failure.since + .seconds(60 * minutes)
      if FollowStep(facts) == .delayed(failure) { continue }
      failure.triedAt = facts.now
      attempts.append(minutes)
    }
    #expect(attempts == [0, 5, 10, 15, 25, 40, 60, 90, 135, 195, 255])
    facts.changedSinceFailure = facts.changed
    #expect(FollowStep(facts) == .deploy(changed: facts.changed))
  }

  @Test func stacksAreJudgedTogetherIfTheyUseOneChangedFile() {
    let inputs = [
      "a": ["/srv/x"], "b": ["/srv/x", "/srv/y"], "c": ["/srv/y/file"], "d": ["/srv/z"], "built": ["/srv"],
    ]
    let stacks = inputs.map { name, inputs in
      var source = facts.source
      source.inputs = inputs
      source.buildInputs = name == "built" ? inputs : []
      return FollowSite.Stack(name: name, source: source, hold: "", updateID: "")
    }
    let groups = StackGroups.groups(of: stacks, changing: ["/srv/x", "/srv/y/file", "/srv/z"])
    #expect(Set(groups.map { $0.stacks.map(\.name).sorted() }) == [["a", "b", "c"], ["d"], ["built"]])
  }
}

@Suite struct FollowTextTests {
  private let command = FollowOptions(rehearses: true, wrapper: #"env "A=1%" $B"#, client: ClientSettings())
    .command(for: "/srv/my apps", program: "/usr/bin/warren")

  @Test func systemdGetsEachWordAsItIs() {
    let line = FollowTimer.serviceSettings(command, user: "owner").split(separator: "\n").last
    #expect(
      line == #"ExecStart="/usr/bin/warren" "stack" "follow" "/srv/my apps" "--rehearse" "--wrap=env \"A=1%%\" $$B""#)
  }

  @Test(arguments: [(300, "*/5 * * * *"), (7200, "0 */2 * * *"), (86_400, "0 0 * * *")])
  func cronGetsTheIntervalAndNoBarePercentSign(seconds: Int, times: String) {
    let line = FollowTimer.cronLine(command, every: .seconds(seconds))
    #expect(
      line.hasPrefix("\(times) /usr/bin/warren stack follow '/srv/my apps' --rehearse '--wrap=env \"A=1\\%\" $B'"))
  }

  @Test(arguments: ["https://token@host/a", "https://me:p@ss@host/a", "https://host/a?token=x"])
  func aURLLosesItsCredentials(url: String) {
    #expect(Git.hidingCredentials(in: "cannot access '\(url)': 403") == "cannot access 'https://host/a': 403")
  }

  @Test func onlyALateNetworkErrorMakesABuildAnOutage() {
    let error = WarrenError(.failedPrecondition, "failed")
    var outage = BuildOutage()
    outage.read("Err:1 http://deb.debian.org bookworm Temporary failure resolving 'deb.debian.org'")
    #expect(outage.explaining(error).reason == .outage)
    for _ in 0...40 { outage.read("compiling") }
    #expect(outage.explaining(error).reason == nil)
  }
}

@Suite struct WriteAccessTests {
  private func problem(mounts: (String) -> [String] = { _ in [] }, _ prepare: (String) -> Void) async throws -> String?
  {
    try await LocalProgram.withTemporaryDirectory(in: "/tmp") { directory in
      try "".write(toFile: "\(directory)/compose.yaml", atomically: false, encoding: .utf8)
      chmod("\(directory)/compose.yaml", 0o644)
      prepare(directory)
      let paths = Dictionary(mounts(directory).map { ($0, "editor") }) { $1 }
      return WriteAccess(owner: Account(geteuid()), writablePaths: paths).problem(with: "\(directory)/compose.yaml")
    }
  }

  @Test func aPrivateFileBelowAStickyDirectoryIsTrusted() async throws {
    #expect(try await problem(mounts: { ["\($0)/data"] }) { _ in } == nil)
  }

  @Test func aWritableFileOrDirectoryIsRefused() async throws {
    #expect(try await problem { chmod("\($0)/compose.yaml", 0o646) }?.hasSuffix("/compose.yaml") == true)
    #expect(try await problem { chmod($0, 0o707) }?.hasPrefix("every user can write") == true)
  }

  @Test func aMountOfAParentDirectoryIsRefused() async throws {
    #expect(try await problem(mounts: { _ in ["/tmp"] }) { _ in }?.hasPrefix("service editor can write") == true)
  }
}
