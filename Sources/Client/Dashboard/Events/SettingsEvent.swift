/// The first event of every feed.
struct SettingsEvent: Encodable {
  let readOnly: Bool
}
