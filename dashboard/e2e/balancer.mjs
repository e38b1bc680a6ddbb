// A TCP load balancer with one name for all nodes. It uses the first node that accepts.
import { once } from "node:events";
import { connect, createServer } from "node:net";
import { pipeline } from "node:stream";

export async function startBalancer(urlsOfNodes) {
  const clients = new Set();
  const server = createServer({ noDelay: true }, async (client) => {
    clients.add(client);
    client.on("error", () => {}).on("close", () => clients.delete(client));
    for (const { hostname, port } of urlsOfNodes().map((url) => new URL(url))) {
      const node = connect({ host: hostname, port, noDelay: true });
      const isUp = await once(node, "connect").catch(() => false);
      if (client.destroyed) return node.destroy();
      if (isUp) return pipeline(client, node, client, () => {});
    }
    client.destroy();
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return {
    // Passkeys need a host name.
    url: `http://localhost:${server.address().port}`,
    stop: () => {
      server.close();
      for (const client of clients) client.destroy();
    },
  };
}
