package import ClusterModel
import ClusterSecurity
package import ClusterStore

extension SecretSealer {
  /// Returns the volume with its credentials sealed.
  package func sealed(_ volume: ClusterVolume, in view: StoreView) throws -> ClusterVolume {
    guard volume.options.hasClearCredentials else { return volume }
    var stored = volume
    stored.options = volume.options.withoutPasswords
    stored.options.sealed = try keys().shared(in: view).seal(volume.options.encoded, for: .volumeOptions)
    return stored
  }

  package func opened(_ options: VolumeOptions) throws -> VolumeOptions {
    options.sealed.isEmpty ? options : VolumeOptions(encoded: try keys().open(options.sealed, for: .volumeOptions))
  }

  /// - Returns: nil when the id is not a `VolumeBinding.credentialsID`, or the volume is gone.
  package func credentials(_ id: SecretValue.ID, in view: StoreView) throws -> NodeSecret? {
    guard let volume = id.volumeID.flatMap(view.volume) else { return nil }
    return NodeSecret(id: id, name: volume.name, data: try opened(volume.options).encoded)
  }
}

package enum VolumeCredentials {
  /// Gives a stored volume and its `NAME@NODE` copies the credentials that a file declares. No task is restarted.
  /// - Returns: nil if the options differ in more than their credentials.
  package static func updateCredentials(
    of stored: ClusterVolume, to declared: VolumeOptions, _ sealer: SecretSealer, in transaction: inout StoreTransaction
  ) throws -> [Finding]? {
    // Stored credentials that cannot be decrypted count as changed, and are replaced.
    if (try? sealer.opened(stored.options)) == declared { return [] }
    let hidden = declared.withoutPasswords
    // Continue only if the file has real passwords, not `***` copied from an API response, and nothing else changed.
    guard hidden != declared, hidden == stored.options.withoutPasswords else { return nil }
    let copies = transaction.view.volumes.filter {
      $0.name.lowercased().hasPrefix("\(stored.name.lowercased())@") && $0.options.withoutPasswords == hidden
    }
    for var volume in [stored] + copies {
      volume.options = declared
      try transaction.put(try sealer.sealed(volume, in: transaction.view))
    }
    let name = ObjectName(.volume, stored.name)
    return [Finding(.updated, name, text: "\(name) gets new credentials, which apply when it is next mounted")]
  }
}
