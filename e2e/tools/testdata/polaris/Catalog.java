package org.apache.iceberg.rest; // RESTObjectMapper is not public

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.*;
import java.io.IOException;
import java.net.*;
import java.util.*;
import org.apache.iceberg.catalog.*;
import org.apache.iceberg.jdbc.JdbcCatalog;
import org.apache.iceberg.rest.requests.*;
import org.apache.iceberg.rest.responses.*;
import org.apache.polaris.core.config.RealmConfigImpl;
import org.apache.polaris.core.storage.*;
import org.apache.polaris.core.storage.aws.*;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.sts.StsClient;

/**
 * Usage: Catalog URL WAREHOUSE STORAGE-CONFIG-INFO. A REST catalog from Iceberg's handlers, without authentication.
 *
 * <p>This is not the Polaris server: only the STS call, its session policy and the client's settings are Polaris's code.
 * The request headers Role, External-Id, Tags and Read-Only stand for Polaris's settings and grants.
 */
public class Catalog {
  private static final ObjectMapper JSON = RESTObjectMapper.mapper();

  private final JdbcCatalog tables = new JdbcCatalog();
  private final JsonNode settings;
  private final StsClient sts;

  public static void main(String[] args) throws IOException {
    var url = URI.create(args[0]);
    var catalog = new Catalog(args[1], JSON.readTree(args[2]));
    var server = HttpServer.create(new InetSocketAddress(url.getHost(), url.getPort()), 0);
    server.createContext("/v1/", catalog::serve);
    server.start();
  }

  private Catalog(String warehouse, JsonNode settings) {
    this.settings = settings;
    sts = StsClient.builder()
        .endpointOverride(URI.create(getSetting("stsEndpoint")))
        .region(Region.of(getSetting("region")))
        .build();
    tables.initialize("lake", Map.of(
        "uri", "jdbc:sqlite::memory:",
        "clients", "1",
        "warehouse", warehouse,
        "io-impl", "org.apache.iceberg.aws.s3.S3FileIO",
        "client.region", getSetting("region"),
        "s3.endpoint", getSetting("endpoint"),
        "s3.path-style-access", getSetting("pathStyleAccess")));
  }

  private String getSetting(String name) {
    return settings.required(name).asText();
  }

  private void serve(HttpExchange exchange) throws IOException {
    Object response;
    int status = 200;
    try {
      response = route(exchange);
      if (response instanceof LoadTableResponse table) {
        response = addCredentials(table, exchange.getRequestHeaders());
      }
    } catch (RuntimeException | LinkageError e) {
      status = 400;
      response = ErrorResponse.builder().responseCode(status).withType(e.getClass().getName()).withMessage(e.toString()).build();
    }
    exchange.sendResponseHeaders(status, 0);
    JSON.writeValue(exchange.getResponseBody(), response);
  }

  /** Serves /v1/config, and /v1/namespaces/NAMESPACE/tables/TABLE with its parents. */
  private Object route(HttpExchange exchange) throws IOException {
    String[] path = exchange.getRequestURI().getPath().substring("/v1/".length()).split("/");
    var body = exchange.getRequestBody();
    if (path[0].equals("config")) {
      return ConfigResponse.builder().build();
    }
    if (path.length == 1) {
      return CatalogHandlers.createNamespace(tables, JSON.readValue(body, CreateNamespaceRequest.class));
    }
    var namespace = Namespace.of(path[1]);
    if (path.length == 3) {
      return CatalogHandlers.createTable(tables, namespace, JSON.readValue(body, CreateTableRequest.class));
    }
    var table = TableIdentifier.of(namespace, path[3]);
    if (exchange.getRequestMethod().equals("POST")) {
      return CatalogHandlers.updateTable(tables, table, JSON.readValue(body, UpdateTableRequest.class));
    }
    return CatalogHandlers.loadTable(tables, table, RESTCatalogProperties.SnapshotMode.ALL);
  }

  private LoadTableResponse addCredentials(LoadTableResponse table, Headers options) {
    String location = table.tableMetadata().location();
    var storage = AwsStorageConfigurationInfo.builder()
        .addAllowedLocation(location)
        .endpoint(getSetting("endpoint"))
        .pathStyleAccess(Boolean.valueOf(getSetting("pathStyleAccess")))
        .region(getSetting("region"))
        .roleARN(options.getFirst("Role"))
        .externalId(options.getFirst("External-Id"))
        .build();
    var realm = new RealmConfigImpl((context, name) -> name.startsWith("SESSION_TAGS") ? options.get("Tags") : null, () -> "POLARIS");
    var actions = options.containsKey("Read-Only")
        ? Set.of(PolarisStorageActions.READ, PolarisStorageActions.LIST)
        : Set.of(PolarisStorageActions.ALL);
    var caller = CredentialVendingContext.builder()
        .principalName(Optional.of("ann@example.org"))
        .catalogName(Optional.of("lake"))
        .build();
    var access = new AwsCredentialsStorageIntegration(sts, storage, realm)
        .getStorageAccessConfig(List.of(new LocationGrant(Set.of(location), actions)), Optional.empty(), caller);
    return LoadTableResponse.builder()
        .withTableMetadata(table.tableMetadata())
        .addAllConfig(access.credentials())
        .addAllConfig(access.extraProperties())
        .build();
  }
}
