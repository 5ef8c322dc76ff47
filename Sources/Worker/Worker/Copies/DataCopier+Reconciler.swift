import ClusterModel
import Containerd
import Logging
import NIOConcurrencyHelpers
import VolumeStorage

extension DataCopier: NodeReconciler {
  /// Periodically removes unused point-in-time copies. Copies that a backup plan will reuse are removed only when the
  /// disk is nearly full. This loop skips the copies that are pinned for standbys.
  package func run() async {
    while (try? await ContinuousClock().tick(every: TrashPolicy.interval)) != nil {
      await removeIdle { id in
        kept.withLockedValue { $0.contains(id) } && DiskSpace(of: directories.trash.root)?.isLow != true
      }
    }
  }

  package func restore(_ running: [AdoptedContainer]) async -> Set<String> {
    await withDiscardingTaskGroup { group in
      for adopted in running { group.addTask { await adopt(adopted.container) } }
    }
    hasAdopted.withLockedValue { $0 = true }
    return []
  }

  /// Records which data the container mounts. If the writers of that data are frozen for a copy, and the container
  /// would write to the data too, waits until the freeze ends.
  package func prepare(_ request: ContainerRequest, create: CreateContainer) async throws -> CreatedContainer {
    let created = try await create(request.inputs)
    guard let user = await user(request.container.task, volumes: request.inputs.volumes) else { return created }
    while !users.withLockedValue({ $0.add(user, as: request.container.id) }) {
      try await Task.sleep(for: Self.pollInterval)
    }
    return created
  }

  package func release(_ containerID: String) { users.withLockedValue { $0.remove(containerID) } }

  package func leave() async { await removeIdle { _ in false } }

  private func adopt(_ container: TaskContainer) async {
    let task = container.task
    let volumes = task.volumes + task.allVolumes(imageVolumes: task.status.anonymousVolumes)
    guard let user = await user(task, volumes: volumes) else { return }
    containers.freezer.thaw(container.id)
    users.withLockedValue { _ = $0.add(user, as: container.id) }
    await containers.endDump(in: container.id)
  }

  /// Returns the paths that the task reads and writes, or nil if it mounts no data.
  private func user(_ task: ClusterTask, volumes: [VolumeBinding]) async -> DataUsers.User? {
    var user = DataUsers.User(service: task.serviceName, isRun: task.run != nil)
    func add(_ path: String, isReadOnly: Bool) async {
      let real = await store.realPath(path.normalisedPath)
      if isReadOnly { user.read.append(real) } else { user.written.append(real) }
      if !isReadOnly, real != path.normalisedPath { user.links[path.normalisedPath] = real }
    }
    for binding in Set(volumes) {
      guard let path = binding.hostPath ?? store.dataPath(of: binding.dataID) else { continue }
      let mount = task.spec.container.mount(at: binding.target)
      await add(path, isReadOnly: mount?.readOnly == true)
      if binding.options.isEmpty, mount.map({ !$0.readOnly && $0.subpath.isEmpty }) ?? true {
        user.binds.append(Mount(kind: .bind, source: path, target: binding.target))
      }
    }
    for mount in task.spec.container.mounts where mount.kind == .bind {
      await add(mount.source, isReadOnly: mount.readOnly)
      if !mount.readOnly { user.binds.append(mount) }
    }
    return user.written.isEmpty && user.read.isEmpty ? nil : user
  }

  private func removeIdle(keeping isKept: (String) -> Bool) async {
    do { try await store.removeIdle(keeping: isKept) } catch {
      logger.warning("copy.remove-failed", metadata: ["error": "\(error)"])
    }
  }
}
