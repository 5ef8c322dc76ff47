import ClientKit
import ClusterModel
import Foundation
import Manifests
import Testing

@testable import Following

/// Changes the files of a real git checkout.
@Suite struct FileSwitchTests {
  private struct Site {
    let git: Git
    let target: Git.Commit
    var export: String { "\(git.checkout.passDirectory)/export" }

    @discardableResult
    func sh(_ script: String) async throws -> String { try await FileSwitchTests.sh(script, in: git.checkout.path) }

    /// Each file with its content, and each link with its target.
    func files() async throws -> String {
      try await sh(
        #"find . -name .git -prune -o -type l -printf '%P>%l\n' -o -type f -printf '%P=' -exec cat {} \; | sort | xargs"#
      )
    }

    func obstacles() async throws -> [String] {
      let tree = try await LiveTree(at: target, git)
      let inspection = try await tree.inspect(Set(tree.pending.keys), from: export) {
        $0.hasSuffix("rows") ? "db" : nil
      }
      return inspection.obstacles.map { git.checkout.name(of: $0.path) }
    }

    func apply() async throws -> FileSwitch {
      let tree = try await LiveTree(at: target, git)
      let paths = Set(tree.pending.keys)
      var change = FileSwitch("shop", of: paths, in: tree, try await tree.inspect(paths, from: export) { _ in nil })
      try await change.apply(from: export, git)
      return change
    }

    func kept() async throws -> String {
      try await sh("find .git -path '*warren-kept*' -type f -exec cat {} + | sort | xargs")
    }
  }

  private static func sh(_ script: String, in directory: String) async throws -> String {
    let start =
      "cd \(directory); export GIT_CONFIG_GLOBAL=/dev/null; commit() { git add -A; git -c user.name=a -c user.email=a@a commit -qm a; }"
    let output = try await LocalProgram.output("sh", ["-ec", "\(start)\n\(script)"], to: "prepare the checkout")
    return String(decoding: output, as: UTF8.self).trimmingCharacters(in: .newlines)
  }

  /// Makes a checkout of the first script's files, whose target is what the second script makes of them.
  private func withSite(_ first: String, _ second: String, _ body: (Site) async throws -> Void) async throws {
    try await LocalProgram.withTemporaryDirectory(in: "/tmp") { directory in
      let id = try await Self.sh(
        "git init -q; \(first); commit; \(second); commit; git rev-parse HEAD; git reset -q --hard HEAD~", in: directory
      )
      let site = Site(git: Git(checkout: try Checkout(directory)), target: Git.Commit(id: id, subject: ""))
      try FileSwitch.makePrivateDirectory(site.git.checkout.passDirectory)
      try await site.git.export(site.target, to: site.export)
      try await body(site)
    }
  }

  private static let old = "mkdir d; echo 1 >d/a; echo 1 >f; echo 1 >same; echo 1 >gone; ln -s same link"
  private static let new = "rm -r d f gone link; echo 2 >d; mkdir f; echo 2 >f/b; echo 2 >added; ln -s added link"

  @Test func anUndoAfterAKillBringsBackEveryFileAndTheIndex() async throws {
    try await withSite(Self.old, Self.new) { site in
      let before = try await site.files()
      #expect(try await site.obstacles().isEmpty)
      _ = try await site.apply()
      #expect(try await site.files() == "added=2 d=2 f/b=2 link>added same=1")
      #expect(try await LiveTree(at: site.target, site.git).pending.isEmpty)
      let found = try #require(try FileSwitch.unsettled(in: site.git.checkout).first)
      for _ in 0..<2 { try await found.undo(site.git) }
      try found.end(in: site.git.checkout)
      #expect(try await site.files() == before)
      #expect(try await site.sh("git status --porcelain") == "")
      #expect(try await site.kept() == "")
    }
  }

  @Test func anOverlayShowsWhatASwitchWillMake() async throws {
    try await withSite(Self.old, Self.new) { site in
      try await site.sh("echo mine >untracked")
      let tree = try await LiveTree(at: site.target, site.git)
      func listing(_ overlay: FileOverlay) -> [String] {
        LocalTree(site.git.checkout.path, hiding: ["/.git"], in: overlay).items.map {
          "\($0.path) \($0.isFile ? (try? String(contentsOfFile: $0.location, encoding: .utf8)) ?? "?" : "")"
        }
      }
      let foreseen = listing(tree.overlay(changing: tree.pending.keys, from: site.export))
      _ = try await site.apply()
      #expect(foreseen == listing(.none))
    }
  }

  @Test(arguments: [
    ("echo mine >conf", "conf"), ("echo mine >conf; git add conf", "conf"), ("echo mine >.env", ".env"),
    ("git update-index --skip-worktree conf; echo mine >conf", "conf"), ("mkdir .env; echo mine >.env/a", ".env"),
  ])
  func contentThatGitDoesNotHoldIsAnObstacleAndIsKept(edit: String, path: String) async throws {
    try await withSite("echo 1 >conf", "echo 2 >conf; echo 2 >.env") { site in
      try await site.sh(edit)
      #expect(try await site.obstacles() == [path])
      try await site.apply().end(in: site.git.checkout)
      #expect(try await site.files() == ".env=2 conf=2")
      #expect(try await site.kept() == "mine")
    }
  }

  @Test func aFileThatTheOwnerHasOnlyStagedStays() async throws {
    try await withSite("echo 1 >conf", "echo 2 >conf") { site in
      try await site.sh("echo mine >draft; git add draft")
      try await site.apply().end(in: site.git.checkout)
      #expect(try await site.files() == "conf=2 draft=mine")
    }
  }

  @Test func aDeletionInAWritableMountAndALinkInPlaceOfADirectoryAreObstacles() async throws {
    try await withSite("mkdir d; echo 1 >d/a; echo 1 >rows", "echo 2 >d/a; rm rows") { site in
      try await site.sh("mv d elsewhere; ln -s elsewhere d")
      #expect(try await site.obstacles() == ["d/a", "rows"])
    }
  }

  @Test func whatAnApplicationWritesDuringASwitchIsKept() async throws {
    try await withSite("echo 1 >conf", "echo 2 >conf") { site in
      // As a container's mount of the single file does, the link leads to the old inode.
      try await site.sh("ln conf .git/mounted")
      let change = try await site.apply()
      try await site.sh("echo late >.git/mounted; echo newer >conf")
      try await change.undo(site.git)
      try change.end(in: site.git.checkout)
      #expect(try await site.files() == "conf=late")
      #expect(try await site.kept() == "newer")
    }
  }
}
