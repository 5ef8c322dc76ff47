import ClusterModel
import ClusterStore
import Testing
import WarrenProto

@testable import Conditions
@testable import Ingress
@testable import ManagerTestKit
@testable import Stacks

@Suite struct IngressChangeTests {
  @Test func enablingTheIngressAgainKeepsTheSettingsThatAreNotGiven() throws {
    var fixture = try StackFixture()
    try fixture.enableIngress { $0.constraints = ["node.id==n1"] }
    try fixture.update(IngressProxy.service) {
      $0.task.container.args.append("--accesslog")
      $0.task.container.image = "traefik:own"
    }
    let before = try fixture.service(IngressProxy.service)
    try fixture.enableIngress { $0.email = "b@example.com" }
    #expect(fixture.view.ingressProxy?.spec == before.spec)
    #expect(fixture.view.ingressProxy?.revision == before.revision)
    #expect(fixture.view.ingressSettings?.email == "b@example.com")
    #expect(fixture.view.ingressSettings?.acmeServer == "https://ca.test/dir")
    try fixture.enableIngress { $0.clearConstraints_p = true }
    #expect(fixture.view.ingressSettings?.constraints == [])
  }

  @Test func listingLoopbackAsATrustedProxyMakesTheIngressTrustLocalConnections() throws {
    var fixture = try StackFixture()
    try fixture.enableIngress { $0.trustedProxies = ["127.0.0.1"] }
    #expect(fixture.view.ingressProxy?.spec.task.trustsLoopback == true)
    #expect(fixture.view.ingressSettings?.trustedProxies == ["127.0.0.1"])
    // Store the arguments as release 0.4.0 did, without the loopback source.
    try fixture.update(IngressProxy.service) {
      $0.task.container.args = $0.task.container.args.map { $0.replacing(",\(IngressProxy.loopbackSource)", with: "") }
    }
    try fixture.enableIngress()
    #expect(fixture.view.ingressProxy?.spec.task.trustsLoopback == true)
    try fixture.enableIngress { $0.trustedProxies = ["192.0.2.7"] }
    #expect(fixture.view.ingressProxy?.spec.task.trustsLoopback == false)
  }

  @Test func enablingTheIngressGivesPort80AReadTimeoutUnlessTheUserHasSetOne() throws {
    let option = "--entrypoints.web.transport.respondingTimeouts.readTimeout"
    var fixture = try StackFixture()
    func timeouts() -> [String]? { fixture.view.ingressProxy?.spec.task.container.args.filter { $0.hasPrefix(option) } }
    try fixture.enableIngress()
    #expect(timeouts() == ["\(option)=1h"])
    // Store the arguments as release 0.5.0 did.
    try fixture.update(IngressProxy.service) { $0.task.container.args.removeAll { $0.hasPrefix(option) } }
    try fixture.enableIngress()
    #expect(timeouts() == ["\(option)=1h"])
    try fixture.update(IngressProxy.service) {
      $0.task.container.args.replace(["\(option)=1h"], with: ["\(option)=5m"])
    }
    try fixture.enableIngress()
    #expect(timeouts() == ["\(option)=5m"])
  }

  @Test func invalidIngressSettingsAreRefusedAndNothingIsStored() throws {
    let changes: [(inout Warren_V1_EnableIngressRequest) -> Void] = [
      { $0.email = "" }, { $0.email = "../a@example.com" }, { $0.email = "a@b@example.com" },
      { $0.acmeServer = "http://ca.test/dir" }, { $0.acmeServer = "https://user:word@ca.test" },
      { $0.acmeCa = "text" }, { $0.acmeCa = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----" },
      { $0.image = "Not An Image" }, { $0.constraints = ["colour"] }, { $0.constraints = ["node.id==none"] },
    ]
    var fixture = try StackFixture()
    for change in changes {
      #expect(throws: WarrenError.self) { try fixture.enableIngress(change) }
      #expect(fixture.view.cluster?.ingress == nil && fixture.view.services.isEmpty)
    }
  }

  @Test(arguments: [true, false]) func enablingTheIngressIsRefusedIfAServicePublishesPort443(isMesh: Bool) throws {
    var fixture = try StackFixture()
    var port = PublishedPort(hostPort: 443, containerPort: 443)
    port.isMesh = isMesh
    try fixture.publish(StackFixture.service("own") { $0.task.ports = [port] })
    let error = #expect(throws: WarrenError.self) { try fixture.enableIngress() }
    #expect(error?.message.contains("port 443, which service own publishes") == true)
  }

  @Test func theIngressAndAUserStackWithTheSameNameCannotReplaceEachOther() throws {
    var fixture = try StackFixture()
    try fixture.publish(StackFixture.service("own"), stack: IngressProxy.stack)
    #expect(throws: WarrenError.self) { try fixture.enableIngress() }
    let operation = try fixture.cluster.update { try StackOperations.disableIngress(in: &$0) }
    #expect(operation == nil)
    try fixture.delete(IngressProxy.stack)
    try fixture.enableIngress()
    #expect(throws: WarrenError.self) { try fixture.publish(StackFixture.service("own"), stack: IngressProxy.stack) }
  }

  @Test func rollingBackOrDeletingTheProxyStackUpdatesTheIngressSettings() throws {
    var fixture = try StackFixture()
    try fixture.enableIngress { $0.image = "traefik:one" }
    try fixture.enableIngress { $0.image = "traefik:two" }
    let context = Deploy.Context(sealer: fixture.sealer, now: fixture.cluster.now)
    let deploy = try Deploy(rollingBack: IngressProxy.stack, to: 1, in: fixture.view, sealer: fixture.sealer) { "new" }
    try fixture.cluster.update { _ = try deploy.apply(to: &$0, context) }
    #expect(fixture.view.ingressSettings?.image == "traefik:one")
    try fixture.delete(IngressProxy.stack)
    #expect(fixture.view.cluster?.ingress == nil && fixture.view.services.isEmpty && fixture.view.networks.isEmpty)
  }

  @Test func theACMEServersCAIsStoredAsNormalizedPEM() throws {
    var fixture = try StackFixture()
    let lines = try TestCertificate(["ca.test"], from: .epoch).pem.split(separator: "\n")
    try fixture.enableIngress { $0.acmeCa = "\u{FEFF}" + lines.joined(separator: " \r\n") }
    #expect(fixture.view.cluster?.ingress?.acmeCA == lines.joined(separator: "\n") + "\n")
  }

  @Test(arguments: [
    ("traefik:v3.7.9", "traefik:v3.7"), ("mirror.test:5000/traefik:3.8.1", "mirror.test:5000/traefik:3.8"),
    ("traefik:v3.7", "traefik:v3.7"),
  ]) func anIngressProxyWithoutImageUpdateChecksIsReported(image: String, minor: String) throws {
    var fixture = try StackFixture()
    func nextStep(in view: StoreView) -> String? {
      Conditions.find(ConditionInputs(view: view, now: .epoch)).first { $0.kind == "proxy-outdated" }?.nextStep
    }
    try fixture.enableIngress { $0.image = image }
    #expect(nextStep(in: fixture.view) == nil)
    var proxy = try #require(fixture.view.ingressProxy)
    proxy.spec.imageUpdates = nil
    try fixture.cluster.update { try $0.put(proxy) }
    #expect(nextStep(in: fixture.view) == "warren ingress enable --image \(minor)")
    try fixture.enableIngress { $0.image = minor }
    #expect(nextStep(in: fixture.view) == nil)
  }
}
