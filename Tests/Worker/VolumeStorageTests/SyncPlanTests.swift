import ClusterModel
import Testing

@testable import VolumeStorage

@Suite struct SyncPlanTests {
  /// `a=1` is a file with that content, `a/` a directory, and `a>b` a link.
  private func tree(_ text: String) -> FileTree {
    var tree: FileTree = [:]
    for word in text.split(separator: " ") {
      let parts = word.split(whereSeparator: "=>".contains).map(String.init)
      if parts.count == 1 { tree[String(word.dropLast())] = SyncedFile(.directory) }
      if parts.count == 2 { tree[parts[0]] = SyncedFile(word.contains(">") ? .link : .file, digest: parts[1]) }
    }
    return tree
  }

  private func plan(
    base: FileTree?, _ local: String, _ cluster: String, rules: [String: FileSync.Rule] = ["": .merge]
  ) -> SyncPlan {
    var sync = FileSync()
    sync.files = tree(local)
    sync.rules = rules
    return SyncPlan(sync, base: base, cluster: tree(cluster))
  }

  private func summary(_ plan: SyncPlan) -> String {
    let lists = [
      ("write", plan.report.written), ("remove", plan.removals), ("save", plan.saved),
      ("conflict", plan.report.conflicts), ("keep", plan.report.kept),
    ]
    return lists.filter { !$1.isEmpty }.map { "\($0) \($1.joined(separator: " "))" }.joined(separator: ", ")
  }

  /// Each row has the base, the client's files, the cluster's, the plan, and the plan when the client's files win.
  @Test(arguments: [
    ["a=1", "a=1", "a=1", "", ""],
    ["a=1", "a=2", "a=1", "write a", "write a"],
    ["a=1", "a=1", "a=2", "", "write a, save a"],
    ["a=1", "a=2", "a=2", "", ""],
    ["a=1", "a=2", "a=3", "conflict a", "write a, save a"],
    ["a=1", "a=2", "", "conflict a", "write a"],
    ["a=1", "a=1", "", "", "write a"],
    ["", "d/ d/a=1", "", "write d d/a", "write d d/a"],
    ["", "a=1", "a=2", "conflict a", "write a, save a"],
    ["", "", "a=1", "", ""],
    ["d/ d/a=1", "", "d/ d/a=1", "keep d/a", "remove d/a d"],
    ["a=1", "", "a=2", "keep a", "remove a, save a"],
    ["d/ d/a=1", "d/ d/a=2", "d>/etc", "conflict d", "write d d/a, remove d, save d"],
    ["a=1", "a/ a/b=1", "a=1", "write a a/b, remove a", "write a a/b, remove a"],
    ["a=1", "a/", "a=2", "conflict a", "write a, remove a, save a"],
    ["a/ a/b=1", "a=1", "a/ a/b=1", "write a, remove a/b a", "write a, remove a/b a"],
    ["a/ a/b=1", "a=1", "a/ a/b=1 a/c=1", "conflict a", "write a, remove a/c a/b a, save a a/b a/c"],
    ["x=1 x-wal=1", "x=2", "x=1 x-wal=1", "conflict x", "write x, remove x-wal"],
    ["x=1", "x=1 x-wal=2", "x=3", "conflict x", "write x x-wal, save x"],
    ["x=1", "x=2", "x=1 x-wal=3", "conflict x", "write x, remove x-wal, save x x-wal"],
    [
      "p/ p/PG_VERSION=1 p/a=1", "p/ p/PG_VERSION=1 p/a=2", "p/ p/PG_VERSION=1 p/a=1 p/b=1", "conflict p",
      "write p p/PG_VERSION p/a, remove p/b, save p p/PG_VERSION p/a p/b",
    ],
    ["ibdata1=1", "ibdata1=1 t=1", "ibdata1=2", "conflict .", "write ibdata1 t, save ibdata1"],
    ["p/", "p/", "p/ p/PG_VERSION=1", "", ""],
  ])
  func `A sync keeps the cluster's changes unless told to overwrite`(row: [String]) {
    #expect(summary(plan(base: tree(row[0]), row[1], row[2])) == row[3])
    #expect(summary(plan(base: tree(row[0]), row[1], row[2], rules: ["": .overwrite])) == row[4])
  }

  @Test func `A first sync records a file as synced only if the local and cluster copies are identical`() {
    let first = plan(base: nil, "same=1 differs=1 missing=1", "same=1 differs=2")
    #expect(summary(first) == "conflict differs missing")
    let second = plan(base: first.base, "same=2 differs=1 missing=1 new=1", "same=1 differs=2")
    #expect(summary(second) == "write new same, conflict differs missing")
  }

  @Test func `A file conflict is still a conflict at the next deploy`() {
    let first = plan(base: tree("a=1"), "a=2", "a=3")
    #expect(first.base == tree("a=1") && !first.report.changesAnything)
  }

  @Test func `The sync rule of the deepest matching directory wins, and skipped files keep their last synced state`() {
    let base = tree("a/x=1 b/x=1 b/c/x=1 d/x=1")
    let rules: [String: FileSync.Rule] = ["a": .merge, "b": .overwrite, "b/c": .skip]
    let plan = plan(base: base, "a/x=2 b/x=2", "a/x=3 b/x=3 b/c/x=1 d/x=1", rules: rules)
    #expect(summary(plan) == "write b/x, save b/x, conflict a/x")
    #expect(plan.base == tree("a/x=1 b/x=2 b/c/x=1 d/x=1"))
  }

  @Test func `A sync creates a mount point and leaves the files below it alone`() {
    let rules: [String: FileSync.Rule] = ["": .overwrite, "new": .skip, "old": .skip]
    let plan = plan(base: tree("old/ old/x=1"), "new/ old/", "old/ old/x=2", rules: rules)
    #expect(summary(plan) == "write new")
  }

  @Test func `A sync plan reports whether it replaces a database`() {
    #expect(plan(base: tree("a.db=1"), "a.db=2", "a.db=1").report.replacesDatabase)
    #expect(!plan(base: tree("a.db=1 b=1"), "a.db=1 b=2", "a.db=2 b=1").report.replacesDatabase)
  }
}
