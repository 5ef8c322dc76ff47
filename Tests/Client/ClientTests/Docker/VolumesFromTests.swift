import ClusterModel
import Testing

@testable import ClientKit
@testable import DockerCommands
@testable import ManifestTestKit
@testable import Manifests

/// Tests `volumes_from` in a Compose file, and `docker run --volumes-from`.
struct VolumesFromTests {
  private func texts(_ mounts: [Mount]) -> [String] {
    mounts.map { "\($0.source):\($0.target)\($0.readOnly ? ":ro" : "")" }.sorted()
  }

  private func file(_ services: String) -> String { "services: {\(services)}\nvolumes: {data: , other: }" }

  private func lastService(_ services: String) throws -> DeclaredService {
    try #require(try Documents().stack(file(services)).services.last)
  }

  @Test func volumesFromSharesVolumesAndPathsButNoTmpfs() throws {
    let service = try lastService(
      "a: {image: x, volumes: ['data:/d', '/srv:/s:ro', './conf:/c'], tmpfs: /t}, b: {image: x, volumes_from: ['a:rw']}"
    )
    let mounts = service.spec.task.container.mounts
    #expect(texts(mounts.filter { $0.target != "/c" }) == ["/srv:/s:ro", "shop_data:/d"])
    #expect(mounts.filter(\.noCopy).map(\.target) == ["/d"])
    #expect(service.localTargets == ["/c"])
    #expect(service.spec.startsAfterStart == ["shop_a"])
  }

  @Test func withVolumesFromAServicesOwnMountWinsAndOtherwiseTheLastListedServiceWins() throws {
    let service = try lastService(
      "a: {image: x, volumes: ['data:/d', 'data:/e']}, b: {image: x, volumes: ['other:/d']}, "
        + "c: {image: x, volumes: ['/own:/e'], volumes_from: [a, 'b:ro']}")
    #expect(texts(service.spec.task.container.mounts) == ["/own:/e", "shop_other:/d:ro"])
  }

  @Test(arguments: ["container:named", "container:shop-a-1", "b"])
  func volumesFromSharesMountsThroughAChainOfServices(item: String) throws {
    let service = try lastService(
      "b: {image: x, container_name: named, volumes_from: [a]}, "
        + "a: {image: x, volumes: ['data:/d', '/var/run/docker.sock:/tmp/docker.sock']}, "
        + "c: {image: x, volumes_from: ['\(item)']}")
    #expect(texts(service.spec.task.container.mounts) == ["shop_data:/d"])
    #expect(service.spec.task.container.options.dockerAPIPaths == ["/tmp/docker.sock"])
  }

  @Test(arguments: [
    ("volumes: [/d]", "a", "mount one named volume in both services, as in data:/d"),
    ("volumes: ['data:/d'], deploy: {mode: global}", "a", "cannot share /d"),
    ("user: app", "a", "cannot share a VOLUME of its image"), ("volumes_from: [b]", "a", "forms a cycle"),
    ("user: app", "container:elsewhere", "external: true"), ("user: app", "a:fast", "use NAME, NAME:ro or NAME:rw"),
  ]) func volumesFromIsRefusedIfTheDataCannotBeShared(source: String, item: String, advice: String) throws {
    let said = try Documents().refusal(file("a: {image: x, \(source)}, b: {image: x, volumes_from: ['\(item)']}"))
    #expect(said.contains(advice), "\(said)")
  }

  /// A running container on n2, with a named volume, a path, and an anonymous volume that its image asks for.
  private func source() throws -> ClusterTask {
    let spec = try DockerRun.parse(["-d", "-v", "data:/d", "-v", "/srv:/s:ro", "box"]).flags.spec().task
    var task = ClusterTask(id: "t1", serviceID: "s1", serviceName: "db", slot: 1, revision: 1, spec: spec)
    task.nodeID = "n2"
    task.volumes = [VolumeBinding(ClusterVolume(id: "v1", name: "data"), at: "/d", pins: true)]
    task.status = TaskStatus(state: .running)
    task.status.anonymousVolumes = ["/image"]
    return task
  }

  private func run(_ words: [String], from task: ClusterTask, as text: String = "db") throws -> TaskSpec {
    var spec = try DockerRun.parse(words + ["box"]).flags.spec().task
    let container = ProjectContainer(task, in: Project(name: "", outline: nil, options: ClientSettings()))
    try VolumeSharing.share(from: container, as: try VolumesFrom(text), with: &spec)
    return spec
  }

  @Test func dockerRunVolumesFromSharesAnonymousVolumesAndHostPaths() throws {
    let task = try source()
    let anonymous = task.newAnonymousVolume(at: "/image").name
    let spec = try run(["-v", "/image"], from: task)
    #expect(texts(spec.container.mounts) == ["/srv:/s:ro", "data:/d", "\(anonymous):/image"])
    #expect(spec.placement.constraints == ["node.id==n2"])
    let readOnly = try run(["-v", "own:/s"], from: task, as: "db:ro")
    #expect(texts(readOnly.container.mounts) == ["data:/d:ro", "\(anonymous):/image:ro", "own:/s"])
    #expect(readOnly.placement.constraints.isEmpty)
  }

  @Test func dockerRunRefusesToShareTheVolumesOfAnUnstartedOrOneOffContainer() throws {
    var pending = try source()
    pending.status = TaskStatus(state: .pending)
    var oneOff = try source()
    oneOff.run = TaskRun()
    for task in [pending, oneOff] { #expect(throws: WarrenError.self) { try run([], from: task) } }
  }
}
