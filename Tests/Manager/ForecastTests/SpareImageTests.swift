import ClusterModel
import Testing
import WarrenAPI
import WarrenProto

@testable import ClusterStore
@testable import Forecast
@testable import ManagerCore
@testable import ManagerTestKit
@testable import Protection

/// The service `web` runs `app:1` on n1, beside the idle nodes n2 and n5.
struct SpareImageTests {
  private static let name = "docker.io/library/app:1"
  private static let digest = "sha256:" + String(repeating: "1", count: 64)
  private static let record = ImageRecord(reference: name, digests: [digest], archiveBytes: 1)

  private func site(isLoaded: Bool = true, _ web: ServiceSpec = ForecastSite.web()) throws -> ForecastSite {
    var site = try ForecastSite()
    try site.deploy(web)
    try site.stacks.cluster.update { transaction in
      if isLoaded { try ImageRecords.record(Self.record, on: "n1", in: &transaction) }
      var service = try #require(transaction.view.service(named: "web"))
      service.imageDigests[service.revision] = Self.digest
      try transaction.put(service)
      for var task in transaction.view.tasks(ofService: service.id) {
        task.imageDigest = Self.digest
        task.status.imageDigest = Self.digest
        task.status.isImageLoaded = isLoaded
        try transaction.put(task)
      }
    }
    return site
  }

  private func spareNodes(_ site: ForecastSite, beside holders: Set<NodeID> = ["n1"]) throws -> [NodeID] {
    let need = try #require(SpareImages(site.view).needs.first)
    return need.spareNodes(beside: holders, in: site.view)
  }

  private func image(_ reference: String = name, digest: String = digest, isSpare: Bool = true) -> NodeImage {
    var image = NodeImage(reference: reference, digest: digest, sizeBytes: 1, createdAt: .epoch)
    image.isSpare = isSpare
    return image
  }

  @Test(arguments: [true, false]) func anImageOnOneNodeGetsOneSpareCopy(isLoaded: Bool) throws {
    let site = try site(isLoaded: isLoaded)
    #expect(try spareNodes(site) == ["n2", "n5"])
    #expect(try spareNodes(site, beside: ["n1", "n5"]).isEmpty)
  }

  @Test func replicasOnTwoNodesAndAServiceForOneNodeNeedNoSpareCopy() throws {
    #expect(try spareNodes(site(ForecastSite.web(2))).isEmpty)
    #expect(try spareNodes(site(ForecastSite.web { $0.task.placement.constraints = ["node.id==n1"] })).isEmpty)
  }

  @Test func aCopyCountsOnlyOnANodeThatIsUpAndCouldRunTheService() throws {
    let constrained = try site(ForecastSite.web { $0.task.placement.constraints = ["node.id!=n2"] })
    #expect(try spareNodes(constrained, beside: ["n1", "n2"]) == ["n5"])
    var site = try site()
    try site.change("n2") { $0.state = .down }
    #expect(try spareNodes(site, beside: ["n1", "n2"]) == ["n5"])
    try site.change("n2") { ($0.state, $0.availability) = (.ready, .drain) }
    #expect(try spareNodes(site, beside: ["n1", "n2"]) == ["n5"])
  }

  @Test func aTaskThatLosesItsNodeGoesToTheSpareCopyOfAPulledImage() throws {
    var site = try site(isLoaded: false)
    let need = try #require(SpareImages(site.view).needs.first)
    var service = need.service
    service.spareImageNode = need.spareImageNode(among: ["n1", "n5"], in: site.view)
    #expect(service.spareImageNode == "n5")
    try site.stacks.cluster.update { try $0.put(service) }
    var inputs = site.inputs
    inputs.imageShortages[service.id] = .init(cause: .refused, holders: ["n1", "n5"])
    #expect(try LossForecast.loss(of: "n1", inputs).effects.first?.summary == "moves")
  }

  @Test func aJobGetsTwoCopiesBeforeItsFirstRun() throws {
    let site = try site(ForecastSite.web { $0.schedule = JobSchedule("0 3 * * *") })
    #expect(try spareNodes(site) == ["n2", "n5"])
    #expect(try spareNodes(site, beside: ["n1", "n2"]).isEmpty)
  }

  @Test func aNodeThatOptedOutOrIsUnfitGetsNoSpareCopy() throws {
    let changes: [(inout ClusterNode) -> Void] = [
      { $0.labels[ImageNeed.optOutLabel] = "false" }, { $0.diskPressure = "nearly full" },
      { $0.availability = .drain }, { $0.description.architecture = "arm64" },
      { ($0.roles, $0.memberID, $0.description.featureLevel) = ([.worker], 0, .outdated) },
    ]
    for change in changes {
      var site = try site()
      try site.change("n2", change)
      #expect(try spareNodes(site) == ["n5"])
    }
  }

  @Test func aCopyOnAnOutdatedNodeDoesNotCount() throws {
    var site = try site()
    try site.outdate("n2")
    #expect(try spareNodes(site, beside: ["n1", "n2"]) == ["n5"])
  }

  @Test func nothingIsSentIfThePullPolicyIsNever() throws {
    let never = try site(isLoaded: false, ForecastSite.web { $0.task.container.options.pullPolicy = .never })
    #expect(try spareNodes(never).isEmpty)
  }

  @Test func aSpareCopyGoesWhenNothingNeedsItOrItsDiskIsShort() throws {
    var site = try site(isLoaded: false)
    let needed = image("\(Self.name)@\(Self.digest)")
    let old = image("\(Self.name)@sha256:" + String(repeating: "2", count: 64), digest: "sha256:2")
    let stock: SpareImages.Stock = ["n2": [needed, old, image("docker.io/library/mine:1", isSpare: false)]]
    #expect(SpareImages(site.view).surplus(in: stock) == ["n2": [old]])
    try site.change("n2") { $0.diskPressure = "nearly full" }
    #expect(SpareImages(site.view).surplus(in: stock) == ["n2": [needed, old]])
  }

  @Test func theLastCopyOfALoadedImageStaysOnAShortDisk() throws {
    var site = try site()
    try site.stacks.cluster.update { try ImageRecords.noteCopy(of: Self.record, to: "n2", in: &$0) }
    try site.change("n2") { $0.diskPressure = "nearly full" }
    let spares = SpareImages(site.view)
    #expect(spares.surplus(in: ["n1": [image(isSpare: false)], "n2": [image()]]) == ["n2": [image()]])
    #expect(spares.surplus(in: ["n2": [image()]]).isEmpty)
  }

  @Test func aPruneKeepsTheSecondCopyButNotAThird() throws {
    let spares = SpareImages(try site().view)
    #expect(spares.keeps(image(), on: "n2", beside: ["n1"]))
    #expect(!spares.keeps(image(), on: "n2", beside: ["n1", "n5"]))
  }

  @Test func aPeerSuppliesOnlyTheDigestThatATaskOfTheNodeIsPinnedTo() throws {
    let view = try site(isLoaded: false).view
    func supply(_ reference: String, _ digest: String, to node: NodeID = "n1") -> String? {
      ImageSupply.pulledCopy(of: MissingImage(reference: reference, digest: digest), for: node, in: view)
    }
    #expect(supply("app:1", Self.digest) == "\(Self.name)@\(Self.digest)")
    #expect(supply("app:1", "") == nil)
    #expect(supply("app:1", "sha256:" + String(repeating: "2", count: 64)) == nil)
    #expect(supply("other:1", Self.digest) == nil)
    #expect(supply("app:1", Self.digest, to: "n2") == nil)
  }

  @Test func aDeployExpectsTheSpareCopyUnlessNoNodeTakesOne() throws {
    func expectedNodes(_ site: ForecastSite) throws -> Set<NodeID>? {
      let services = site.view.services.map(\.id)
      let inputs = try ForecastInputs(expectedAfterDeployOf: services, in: site.view, now: site.stacks.cluster.now)
      return inputs.view.images[Self.record.id]?.nodes
    }
    var site = try site()
    #expect(try expectedNodes(site) == ["n1", "n2"])
    #expect(try site.effect(on: "web").advice.contains("wait for its spare copy"))
    for id: NodeID in ["n2", "n5"] { try site.change(id) { $0.labels[ImageNeed.optOutLabel] = "false" } }
    #expect(try expectedNodes(site) == ["n1"])
    #expect(try site.effect(on: "web").advice.contains(ImageNeed.optOutLabel))
  }

  @Test func theForecastCountsOnAPeerOnlyWhileTheRegistryIsAway() throws {
    let site = try site(isLoaded: false)
    func verdict(_ cause: ImageShortage.Cause, _ holders: Set<NodeID>) throws -> String? {
      var inputs = site.inputs
      for service in site.view.services { inputs.imageShortages[service.id] = .init(cause: cause, holders: holders) }
      #expect(inputs.stamp != site.inputs.stamp)
      return try LossForecast.loss(of: "n1", inputs).effects.first?.summary
    }
    #expect(try verdict(.registryAway, ["n1"]) == "stops: image")
    #expect(try verdict(.registryAway, ["n1", "n5"]) == "moves")
    #expect(try verdict(.refused, ["n1", "n5"]) == "stops: image")
    #expect(try verdict(.pullPolicy, ["n1", "n2"]) == "moves")
  }
}
