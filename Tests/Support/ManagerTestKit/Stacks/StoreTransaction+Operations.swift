import ClusterModel
import ClusterStore

@testable import ManagerCore
@testable import Protection
@testable import Stacks

/// Shortcuts for fixtures that have neither the API nor an `OperationRunner`.
extension StoreTransaction {
  mutating func startDeletion(ofStack name: String, withVolumes: Bool, skipsTrash: Bool = false) throws -> OperationID {
    let disposal: ClusterVolume.Disposal = skipsTrash ? .delete : .trash
    return try StackOperations.startDeletion(of: name, volumes: withVolumes ? disposal : nil, in: &self)
  }

  mutating func finish(_ id: OperationID, error: WarrenError?) throws -> Bool {
    try Operations.finish(id, error: error, in: &self) { operation, transaction in
      try FailoverRunner.withdrawPromotion(of: &operation, in: &transaction)
      try StackOperations.endDeletion(operation, in: &transaction)
    }
  }
}
