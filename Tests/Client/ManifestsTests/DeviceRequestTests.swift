import ClusterModel
import Testing

@testable import Manifests

@Suite struct DeviceRequestTests {
  @Test(arguments: [
    ("all", ["all"]), ("2", ["0", "1"]), ("0", []), (#""device=1,GPU-3a",capabilities=compute"#, ["1", "GPU-3a"]),
    ("driver=nvidia", ["0"]),
  ])
  func theGPUsOptionResolvesToCDIDeviceNames(text: String, ids: [String]) throws {
    #expect(try DeviceRequest.parse(text) == ids.map { "nvidia.com/gpu=\($0)" })
  }

  @Test(arguments: [
    ("init: false", ["all"]), ("environment: [NVIDIA_VISIBLE_DEVICES=all]", ["all"]),
    ("environment: ['NVIDIA_VISIBLE_DEVICES=1,GPU-3a']", ["1", "GPU-3a"]),
    ("environment: [NVIDIA_VISIBLE_DEVICES=void]", []), ("environment: [NVIDIA_VISIBLE_DEVICES=]", []),
    ("deploy: {resources: {reservations: {devices: [{count: 1, capabilities: [graphics]}]}}}", ["0"]),
  ])
  func theNVIDIARuntimeRequestsTheGPUsListedInTheVisibleDevicesVariable(keys: String, ids: [String]) throws {
    let text = "services: {app: {image: x, runtime: nvidia, \(keys)}}"
    let set = try DocumentReader.system.readStack("p", from: [DocumentSource(name: "f", directory: "/", text: text)])
    #expect(set.unsupported.isEmpty)
    #expect(set.services[0].spec.task.container.devices == ids.map { "nvidia.com/gpu=\($0)" })
  }

  @Test func aGPURequestWithTheAMDDriverResolvesToAMDDevices() throws {
    #expect(try DeviceRequest.parse("all,driver=amd") == ["amd.com/gpu=all"])
  }

  @Test(arguments: ["", "many", "0,1", "count=1,device=0", "driver=other", "driver=cdi", "device=a b"])
  func anInvalidGPURequestIsRefused(text: String) { #expect(throws: ValueError.self) { try DeviceRequest.parse(text) } }
}
