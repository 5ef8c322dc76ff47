import ClusterModel
package import GRPCCore
import SwiftProtobuf
package import WarrenAPI
import WarrenProto

/// The dashboard's backend: the same calls that the commands make.
package struct DashboardCluster: DashboardBackend {
  let client: WarrenClient
  let call: CallOptions
  /// Each log stream has a connection of its own, except through SSH.
  let connect: LogSubscription.Connect

  package init(client: WarrenClient, call: CallOptions, connect: @escaping LogSubscription.Connect) {
    self.client = client
    self.call = call
    self.connect = connect
  }

  package func follow(_ feed: DashboardFeed, send: @escaping Send) async {
    let feeds = DashboardFeeds(cluster: self, send: send)
    switch feed {
    case .cluster: await feeds.overview()
    case .peers: await feeds.peers()
    case .volumes: await feeds.volumes()
    case .protection: await feeds.protection()
    case .events: await StaleReads.allowed { await feeds.events() }
    case .service(let name): await feeds.service(name)
    case .history(let days, let service, let stack): await feeds.history(days: days, ofService: service, stack: stack)
    case .logs(let service): await feeds.logs { [service] }
    case .stackLogs(let stack): await feeds.logs { try await client.services(ofStack: stack, call).map(\.spec.name) }
    }
  }

  package func perform(_ action: DashboardAction, on target: String) async throws {
    switch action {
    case .scale(let replicas): _ = try await client.scaleService(target, to: replicas)
    case .rollBack(let revision): _ = try await client.changeRollout(target, .rollBackTo(revision), call)
    case .promote: _ = try await client.changeRollout(target, .promote(true), call)
    case .restart:
      let service = try await client.service(target, call)
      let request = Warren_V1_UpdateServiceRequest.with {
        ($0.id, $0.version, $0.spec, $0.force) = (service.id, service.meta.version, service.spec, true)
        $0.requestID = newRequestID()
      }
      _ = try await client.call { try await $0.updateService(request, options: call) }
    case .drain, .activate:
      let request = Warren_V1_UpdateNodeRequest.with {
        ($0.id, $0.availability) = (target, action == .drain ? .drain : .active)
      }
      _ = try await client.call { try await $0.updateNode(request, options: call) }
    }
  }
}
