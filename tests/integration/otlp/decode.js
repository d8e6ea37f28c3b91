// node decode.js: reads [[signal, base64], ...] and prints what OpenTelemetry's generated code makes of each body.
const fs = require("node:fs");
const path = require("node:path");

const folder = path.dirname(require.resolve("@opentelemetry/otlp-transformer"));
const { collector } = require(path.join(folder, "generated", "root.js")).opentelemetry.proto;
const types = {
  traces: collector.trace.v1.ExportTraceServiceRequest,
  metrics: collector.metrics.v1.ExportMetricsServiceRequest,
  logs: collector.logs.v1.ExportLogsServiceRequest,
};

const decoded = JSON.parse(fs.readFileSync(0, "utf8")).map(([signal, body]) => {
  const type = types[signal];
  return type.toObject(type.decode(Buffer.from(body, "base64")), { longs: String, enums: String, bytes: String });
});
console.log(JSON.stringify(decoded));
