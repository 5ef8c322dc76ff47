import ClusterModel
import Testing

@Suite struct NearNameTests {
  @Test(arguments: [
    ("db", "did you mean shop_db? "), ("web", "did you mean blog_web or shop_web? "),
    ("shop-web-1", "did you mean shop_web? "), ("shop_web.2", "did you mean shop_web? "),
    ("shop_wbe", "did you mean shop_web? "), ("mail", ""),
  ])
  func anErrorSuggestsTheNearestNames(text: String, suggestion: String) {
    let error = WarrenError(missing: .service(text), "it does not exist", see: "warren service list")
    let message = error.suggesting(["shop_web", "shop_db", "blog_web"], for: text).message
    #expect(message == "it does not exist; \(suggestion)see: warren service list")
  }
}
