import ClusterModel

/// Finds the running stacks that use one changed file. Changing it for one would change it for all, so they are judged
/// together.
enum StackGroups {
  struct Group {
    var stacks: [FollowSite.Stack]
    /// The changed files that several of them use.
    var paths: [String] = []
  }

  static func groups(of stacks: [FollowSite.Stack], changing paths: some Sequence<String>) -> [Group] {
    var groups = stacks.map { Group(stacks: [$0]) }
    for path in paths.sorted() where stacks.count(where: { $0.uses(path) }) > 1 {
      let isUser = { (group: Group) in group.stacks.contains { $0.uses(path) } }
      let users = groups.filter(isUser)
      groups.removeAll(where: isUser)
      groups.append(Group(stacks: users.flatMap(\.stacks), paths: users.flatMap(\.paths) + [path]))
    }
    return groups
  }
}

extension FollowFailure {
  init(sharing paths: [String], with stacks: [String], at commit: Git.Commit, in checkout: Checkout) {
    let files = paths.map(checkout.name(of:)).abridgedList
    self.init(
      .sharesFile, at: commit, "it shares \(files) with stack \(stacks.abridgedList), which has not passed",
      inputs: paths)
  }
}
