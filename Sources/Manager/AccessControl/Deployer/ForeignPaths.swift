import ClusterModel
import ClusterStore
import WarrenProto

/// Hides the directories of other stacks in a text that a deployer is shown.
struct ForeignPaths {
  private let own: Set<String>
  private let recorded: Set<String>

  init(_ ownership: StackOwnership) {
    own = ownership.paths
    recorded = Set(ownership.view.volumes.compactMap(\.hostPath)).subtracting(own)
  }

  func hiding(in text: String) -> String {
    text.replacing(/(^|[\s'":])(\/[^\s'",;:]+)/) { match in
      let path = String(match.2)
      let isForeign = recorded.contains(where: path.isWithin) && !own.contains(where: path.isWithin)
      return isForeign ? "\(match.1)(a directory of another stack)" : String(match.0)
    }
  }

  func hiding(in finding: Warren_V1_Finding) -> Warren_V1_Finding {
    var finding = finding
    finding.text = hiding(in: finding.text)
    finding.path = hiding(in: finding.path)
    finding.object.name = hiding(in: finding.object.name)
    return finding
  }
}
