package import ClusterModel

/// The services and resources that a set of files declares.
package struct DocumentSet {
  /// The stack's name; nil for `warren apply`.
  package var stack: String?
  /// False if the stack's name is only that of its directory.
  package var isNamed = true
  package var services: [DeclaredService] = []
  /// The names of the services whose profiles are not selected.
  package var disabledServices: [String] = []
  /// The networks to create, unless they exist.
  package var networks: [ClusterNetwork] = []
  package var volumes: [ClusterVolume] = []
  /// The names of the volumes that have a `name` key in the file.
  package var explicitVolumeNames: [String] = []
  package var secrets: [DeclaredSecret] = []
  package var externals: [ExternalObject] = []
  /// The networks, volumes, secrets and configs that services use, listed by their keys in the file.
  package var resourceKeys: [ExternalObject.Kind: [String]] = [:]
  /// The settings that Warren does not support, and whose omission would change behaviour.
  package var unsupported: [DocumentError] = []
  package var warnings: [DocumentError] = []
  /// The settings that have no effect in Warren, or that behave differently than in Docker.
  package var notes: [DocumentError] = []
  package var sourceFiles = SourceFiles()
  /// The mounted files that are replaced before the deploy is committed.
  package var overlay = FileOverlay.none

  /// The labels that mark an object as part of the stack.
  package var labels: [String: String] { stack.map { [ServiceSpec.stackLabel: $0] } ?? [:] }

  /// Checks everything that can be checked without a manager.
  func validate() throws(DocumentError) {
    var places: [String: Place] = [:]
    for service in services {
      let name = service.spec.name
      if let other = places.updateValue(service.place, forKey: name.lowercased()) {
        throw DocumentError(
          service.place,
          "service \(name) is declared already, at \(other); names are unique without regard to case; rename one")
      }
      do throws(WarrenError) {
        try service.spec.validate(checkingImage: ImageText.check)
      } catch { throw DocumentError(service.place, "service \(name): \(error.message)") }
    }
    let names = Dictionary(services.map { ($0.spec.name.lowercased(), $0.spec.startsAfter) }) { first, _ in first }
    let keys = services.map { $0.spec.name.lowercased() }
    guard let name = DependencyCycle.member(among: keys, edges: names.mapValues { $0.map { $0.lowercased() } }),
      let service = services.first(where: { $0.spec.name.lowercased() == name })
    else { return }
    do throws(WarrenError) {
      try StartOrder.refuseCycle(from: service.spec.name) { names[$0.lowercased()] ?? [] }
    } catch { throw DocumentError(service.place, error.message) }
  }
}
