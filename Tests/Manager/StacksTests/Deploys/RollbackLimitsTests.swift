import ClusterModel
import Stacks
import Testing

@Suite struct RollbackLimitsTests {
  @Test func aRollbackNotesThatUploadedFilesAreNotRolledBack() {
    var spec = ServiceSpec(name: "web", task: TaskSpec(container: ContainerSpec(image: "web")))
    spec.task.container.mounts = [Mount(kind: .volume, source: "top", target: "/code")]
    var volume = ClusterVolume(id: "v", name: "top")
    #expect(RollbackLimits.uploads(among: [volume], mountedBy: [spec]).isEmpty)
    volume.origin = ClusterVolume.Origin(project: "shop", path: ".")
    let notes = RollbackLimits.uploads(among: [volume], mountedBy: [spec]).map(\.text)
    #expect(notes.count == 1 && notes[0].contains("from . (volume top) are not rolled back"))
    #expect(RollbackLimits.uploads(among: [volume], mountedBy: []).isEmpty)
  }
}
