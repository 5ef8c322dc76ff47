import ClusterModel
import SwiftProtobuf
import Testing
import WarrenAPI
import WarrenProto

@testable import ClientKit
@testable import DockerCommands

struct DockerPruneTests {
  /// Whether a prune removes the exited container of `docker run -d`, after `change` is applied to it.
  private func prunes(
    filter: [String] = [], _ change: (inout ClusterService, inout ClusterTask) -> Void = { _, _ in }
  ) throws -> Bool {
    var service = ClusterService(
      id: "s1", spec: try DockerRun.parse(["-d", "--name=web", "-l", "a=b", "box"]).flags.spec())
    var task = ClusterTask(id: "t1", serviceID: "s1", serviceName: "web", slot: 1, revision: 1, spec: service.spec.task)
    task.status = TaskStatus(state: .complete)
    change(&service, &task)
    let project = Project(name: service.spec.stack ?? "", outline: nil, options: ClientSettings())
    let containers = project.containers(of: [service.wire], among: [task], withOneOffs: true)
    return !Pruning.exited(among: containers, of: [service.wire], try PruneFilter(filter, for: [.containers])).isEmpty
  }

  @Test func pruneRemovesAnExitedContainerThatDockerRunCreated() throws {
    #expect(try prunes())
    #expect(try !prunes { $1.status.state = .running })
    #expect(try !prunes { $1.status.state = .pending })
  }

  @Test func pruneKeepsAContainerThatMayRunAgain() throws {
    #expect(try !prunes { $1.status.state = .orphaned })
    #expect(try !prunes { $1.spec.restart.condition = .any })
  }

  @Test func pruneKeepsStoppedServicesThatDockerRunDidNotCreate() throws {
    #expect(try !prunes { service, _ in service.spec.labels[ServiceSpec.stackLabel] = "shop" })
    #expect(try !prunes { service, _ in service.spec.task.container.options.keepsFiles = false })
  }

  @Test(arguments: [false, true]) func pruneRemovesOneOffContainersButKeepsScheduledJobContainers(isJob: Bool) throws {
    let isRemoved = try prunes { service, task in
      service.spec.labels[ServiceSpec.stackLabel] = "shop"
      task.run = TaskRun()
      task.run?.isJob = isJob
    }
    #expect(isRemoved == !isJob)
  }

  @Test func pruneKeepsContainersThatItsFiltersDoNotSelect() throws {
    #expect(try prunes(filter: ["label=a=b", "label!=keep", "until=24h"]))
    #expect(try !prunes(filter: ["label=a=c"]))
    #expect(try !prunes(filter: ["label!=a"]))
    #expect(try !prunes(filter: ["until=24h"]) { $1.meta.createdAt = .now })
  }

  @Test(arguments: [["-a", "--filter=label!=keep"], ["--volumes", "--filter=until=1h"], ["--filter=until=soon"]])
  func pruneRefusesAFilterThatItCannotApply(words: [String]) throws {
    let prune = try DockerSystemPrune.parse(words)
    #expect(throws: WarrenError.self) { try PruneFilter(prune.options.filter, for: prune.kinds) }
  }

  @Test func systemPruneNeverDeletesNamedVolumes() throws {
    #expect(
      try DockerSystemPrune.parse(["-a"]).kinds == [.containers, .networks, .images, .builds(includingNamed: true)])
    #expect(try DockerSystemPrune.parse(["-a", "--volumes"]).kinds.contains(.volumes(includingNamed: false)))
  }
}
