import ClusterModel
import Testing

@testable import VolumeStorage

@Suite struct VolumeCredentialsTests {
  @Test(arguments: [
    ("o", "name=admin,secret=AQD/x==,ro", "name=admin,secret=***,ro"),
    (
      "o", "key=a,password2=b,passwd=c,secret_key=d,token=e",
      "key=***,password2=***,passwd=***,secret_key=***,token=***"
    ),
    ("o", "password=\"a,b\",ro", "password=***,ro"),
    ("o", "password=\u{301}a\nb,\u{301}x", "password=***,\u{301}x"),
    ("o", "unc=//ann:p@ss@nas/docs,ro", "unc=//ann:***@nas/docs,ro"),
    ("device", "//ann:p/a,s@s@nas/docs", "//ann:***@nas/docs"),
    ("device", "//ann%pw@nas/docs", "//ann%***@nas/docs"),
    ("device", "smb://ann:pw@nas/docs", "smb://ann:***@nas/docs"),
    ("device", "ann:pw@nas:/export", "ann:***@nas:/export"),
    ("device", "https://nas/dav?token=abc", "https://nas/dav?token=***"),
  ])
  func credentialsInVolumeOptionsAreHidden(key: String, value: String, shown: String) {
    let options = VolumeOptions([key: value])
    #expect(options.withoutPasswords.values == [key: shown])
    #expect(options.withoutPasswords.withoutPasswords.values == [key: shown])
    #expect(options.hasClearCredentials)
    #expect(VolumeOptions(encoded: options.encoded) == options)
  }

  @Test(arguments: [
    ("o", "addr=fe80::1%eth0,sec=krb5,secretfile=/etc/ceph/x,credentials=/root/c,username=ann@example.org"),
    ("device", "nas:/volume1/@docker"), ("device", ":/@home"), ("device", "[fd00::1]:/a@b"),
    ("device", "admin@.cephfs=/"), ("device", "//nas/a:b@c"), ("device", "/srv/key=1/a:b@c"),
  ])
  func volumeOptionsWithoutCredentialsAreShown(key: String, value: String) {
    #expect(!VolumeOptions([key: value]).hasClearCredentials)
  }

  @Test func errorsAndDescriptionsHaveNoCredentials() {
    let options = VolumeOptions(["type": "cifs", "device": "//ann:hun/ter2@nas/docs", "o": "password=hunter2"])
    var call = MountCall(options) { "ip-of-\($0)" }
    #expect(call.data == ["password=hunter2", "addr=ip-of-nas"])
    call.type = "no-such-type"
    let error = #expect(throws: WarrenError.self) { try call.mount(on: "/no/such/directory", volume: "docs") }
    #expect(error?.message.hasPrefix("cannot mount //ann:***@nas/docs for volume docs;") == true)
    #expect(!"\(VolumeOptions(options.values))".contains("ter2"))
  }
}
