import ClusterModel
import ProgramSupport
import Testing

@testable import ClientKit
@testable import Machines

@Suite struct SetupPlanTests {
  private let package = WarrenPackage(version: "1.0.0", architecture: "amd64", file: nil)

  private func machine(_ number: Int, _ facts: String...) throws -> Machine {
    let fresh = [
      "system=ubuntu debian", "hostname=host\(number)", "boot=\(number)", "architecture=amd64", "unit=inactive",
      "addresses=203.0.113.\(number) 10.0.0.\(number)", "connection=198.51.100.1 5000 203.0.113.\(number) 22",
    ]
    return Machine(try SSHDestination("me@m\(number)"), report: (fresh + facts).joined(separator: "\n"))
  }

  private func plan(_ machines: [Machine], network: IPv4Subnet? = nil) throws -> [PlannedNode] {
    let managers = SetupPlan.managerCount(among: machines.count)
    return try SetupPlan(machines, managers: managers, cluster: nil, packages: [package], network: network).nodes
  }

  @Test func aNewClusterGetsAnOddNumberOfManagers() throws {
    let counts = try (1...6).map { try plan((1...$0).map { try machine($0) }).count(where: \.isManager) }
    #expect(counts == [1, 1, 3, 3, 5, 5])
  }

  @Test func aNewNodeAdvertisesItsSSHAddressUnlessASubnetIsSpecified() throws {
    #expect(try plan([machine(1)]).map(\.name) == ["host1 (203.0.113.1)"])
    #expect(try plan([machine(1)], network: IPv4Subnet("10.0.0.0/24")).map(\.name) == ["host1 (10.0.0.1)"])
  }

  @Test func machinesThatShareAHostNameAreNamedAfterTheirSSHDestinations() throws {
    #expect(try plan([machine(1), machine(2, "hostname=host1"), machine(3)]).map(\.id) == ["m1", "m2", "host3"])
  }

  @Test func setupSkipsInstallationOnMachinesThatAlreadyHaveTheSameVersion() throws {
    let machines = try [machine(1), machine(2, "version=1.0.0", "package=installed"), machine(3, "version=0.3.0")]
    #expect(try plan(machines).map(\.package) == [package, nil, package])
  }

  @Test func setupInstallsThePreviousReleaseButNoOlderOne() throws {
    func plan(_ version: String) throws -> SetupPlan {
      let package = WarrenPackage(version: version, architecture: "amd64", file: "warren.deb")
      return try SetupPlan([machine(1)], managers: 1, cluster: nil, packages: [package], network: nil)
    }
    #expect(try plan(WarrenVersion.previous).nodes.map(\.package?.version) == [WarrenVersion.previous])
    let error = #expect(throws: WarrenError.self) { try plan("0.7.0") }
    #expect(error?.message.contains("a new node needs \(WarrenVersion.previous) or later; nothing was changed") == true)
  }

  @Test func setupAcceptsUbuntu2204() throws {
    #expect(try plan([machine(1, "glibc=2.35")]).map(\.id) == ["host1"])
  }

  @Test(arguments: [
    ("boot=1", "are one machine"), ("state=yes", "another cluster"), ("architecture=arm64", "--package"),
    ("system=fedora", "Debian 12"), ("glibc=2.31", "Ubuntu 22.04"),
    ("addresses=203.0.113.1", "would both be 203.0.113.1"),
  ])
  func oneUnsuitableMachineStopsTheWholeSetup(fact: String, words: String) throws {
    let error = #expect(throws: WarrenError.self) { try plan([machine(1), machine(2, fact)]) }
    #expect(error?.message.contains(words) == true && error?.message.contains("nothing was changed") == true)
  }
}
