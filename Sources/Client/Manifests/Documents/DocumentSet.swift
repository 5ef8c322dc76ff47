package import ClusterModel

/// What several files say together.
package struct DocumentSet {
  /// Nil for `warren apply`.
  package var stack: String?
  package var services: [DeclaredService] = []
  /// The names of the services whose profiles are not selected.
  package var disabledServices: [String] = []
  /// To be created, unless they exist.
  package var networks: [ClusterNetwork] = []
  package var volumes: [ClusterVolume] = []
  /// Those of `volumes` whose name the file spells out.
  package var explicitVolumeNames: [String] = []
  package var secrets: [DeclaredSecret] = []
  package var externals: [ExternalObject] = []
  /// The keys in the file of the networks, volumes, secrets and configs that services use.
  package var resourceKeys: [ExternalObject.Kind: [String]] = [:]
  /// What Warren cannot do, and whose loss would change behaviour.
  package var unsupported: [DocumentError] = []
  package var warnings: [DocumentError] = []
  /// What has no effect here, or another one than with Docker.
  package var notes: [DocumentError] = []
  package var sourceFiles = SourceFiles()

  /// Marks what belongs to the stack.
  package var labels: [String: String] { stack.map { [ServiceSpec.stackLabel: $0] } ?? [:] }

  /// Finds what can be wrong without asking a manager.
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
