import java.io.File;
import java.util.HashMap;
import java.util.Map;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.transform.TransformerFactory;
import javax.xml.transform.dom.DOMSource;
import javax.xml.transform.stream.StreamResult;
import org.junit.runner.Description;
import org.junit.runner.JUnitCore;
import org.junit.runner.notification.Failure;
import org.junit.runner.notification.RunListener;
import org.w3c.dom.Document;
import org.w3c.dom.Element;

/** Usage: Report CLASS. Runs JUnit 4 tests, and writes their results to report.xml. */
public class Report extends RunListener {
  private final Document document;
  private final Map<Description, Element> cases = new HashMap<>();

  private Report() throws Exception {
    document = DocumentBuilderFactory.newInstance().newDocumentBuilder().newDocument();
    document.appendChild(document.createElement("testsuite"));
  }

  public static void main(String[] args) throws Exception {
    var report = new Report();
    var junit = new JUnitCore();
    junit.addListener(report);
    boolean passed = junit.run(Class.forName(args[0])).wasSuccessful();
    var file = new StreamResult(new File("report.xml"));
    TransformerFactory.newInstance().newTransformer().transform(new DOMSource(report.document), file);
    System.exit(passed ? 0 : 1);
  }

  @Override
  public void testStarted(Description test) {
    cases.computeIfAbsent(test, this::addCase);
  }

  @Override
  public void testFailure(Failure failure) {
    addOutcome("failure", failure);
  }

  @Override
  public void testAssumptionFailure(Failure failure) {
    addOutcome("skipped", failure);
  }

  private Element addCase(Description test) {
    Element element = document.createElement("testcase");
    element.setAttribute("name", test.getTestClass().getSimpleName() + "." + test.getMethodName());
    document.getDocumentElement().appendChild(element);
    return element;
  }

  private void addOutcome(String kind, Failure failure) {
    Element outcome = document.createElement(kind);
    outcome.setTextContent(failure.getTrimmedTrace());
    cases.computeIfAbsent(failure.getDescription(), this::addCase).appendChild(outcome);
  }
}
