import ClusterModel
import ClusterStore
import ManagerCore

/// Encrypts the volume credentials that were stored in plain text. It changes no task's spec.
enum CredentialSealing {
  /// Volumes go first, since nodes get the credentials of a converted task from the volumes' records.
  static func steps(in view: StoreView, sealer: SecretSealer) -> [Migration.Step] {
    let volumes = view.volumes.filter(\.options.hasClearCredentials).sorted(on: \.id).map { old in
      Migration.Step("volume \(old.name)") { transaction in
        guard let volume = transaction.view.volume(old.id) else { return }
        try transaction.put(try sealer.sealed(volume, in: transaction.view))
      }
    }
    let tasks = view.tasks.filter(\.hasClearCredentials).sorted(on: \.id).map { old in
      Migration.Step("task \(old.displayName)") { transaction in
        // If its volume could not be sealed, the task's binding keeps the credentials, like any new binding of it.
        guard var task = transaction.view.task(old.id),
          !task.volumes.contains(where: { transaction.view.volume($0.volumeID)?.options.hasClearCredentials == true })
        else { return }
        task.removeCredentials()
        try transaction.put(task)
      }
    }
    return volumes + tasks
  }
}
