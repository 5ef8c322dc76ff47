import ClusterModel
import Testing

@Suite struct BindVolumeTests {
  @Test(arguments: ["none", "local", "bind"]) func aBindVolumeUsesItsDeviceOptionAsTheHostPath(_ type: String) {
    var volume = ClusterVolume(id: "v", name: "data")
    volume.options = VolumeOptions(["type": type, "o": "ro,bind", "device": "/srv/data/"])
    #expect(volume.hostPath == "/srv/data")
    volume.options = VolumeOptions(["type": "ext4", "device": "/dev/sdb1"])
    #expect(volume.hostPath == nil)
  }
}
