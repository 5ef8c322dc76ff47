import ClusterModel
import Manifests
import Testing

@testable import ManifestTestKit

@Suite struct ComposeDisposableTests {
  private func spec(keys: String = "", mount: String = "/cache") throws -> ServiceSpec {
    let file = """
      x-warren: {standby: true}
      services: {app: {image: app, volumes: [\(mount)], x-warren: {disposable: true, \(keys)}}}
      volumes: {db: {x-warren: {standby: true, backup: true}}}
      """
    let spec = try Documents().stack(file).services[0].spec
    try spec.validate()
    return spec
  }

  @Test(arguments: ["standby", "backup"])
  func disposableIsRefusedBesideAKeyThatProtectsTheSameData(key: String) throws {
    let mount = "{type: volume, target: /cache, x-warren: {\(key): true}}"
    let errors = [
      #expect(throws: (any Error).self) { try spec(keys: "\(key): true") },
      #expect(throws: (any Error).self) { try spec(mount: mount) },
    ]
    #expect(errors.allSatisfy { "\($0.map { "\($0)" } ?? "")".contains("asks for a \(key)") })
    #expect(try spec(keys: "\(key): false").isDisposable)
  }

  @Test func aFilesDefaultSkipsOnlyTheAnonymousVolumes() throws {
    let spec = try spec(mount: "/cache, 'db:/db', './files:/files'")
    #expect(["/cache", "/image", "/files"].map { spec.defaultStandby(at: $0) != nil } == [false, false, true])
    #expect(spec.standbys["/db"] != nil)
  }
}
