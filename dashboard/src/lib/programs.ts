// Mining programs, and how each is told where to mine. The forms follow the programs' own help
// texts; addresses and names are checked before they get here, so nothing needs quoting but what a
// shell would take for something else.

export type Endpoint = {
  protocol: string;
  host: string;
  port: number;
  is_tls: boolean;
  /** The scheme of miners that select none, if the port has its own. */
  default_scheme?: string | null;
};

/** A way in as the API says it. */
export type OfferedEndpoint = {
  protocol: Endpoint["protocol"];
  host: string | null;
  port: number;
  encryption: "plain" | "tls" | "both";
};

/**
 * The ways into a node: a port that takes plain and TLS connections is two. A node that does not know
 * its own name is reached by that of its API, or by that of this page.
 */
export function endpointsOf<E extends OfferedEndpoint>(
  node: { api_url: string | null; endpoints: readonly E[] },
  pageHost: string,
): (Omit<E, "host"> & Endpoint)[] {
  const apiHost = node.api_url === null ? pageHost : new URL(node.api_url).hostname;
  return node.endpoints.flatMap((offered) => {
    const plain = { ...offered, host: offered.host ?? apiHost, is_tls: false };
    const tls = { ...plain, is_tls: true };
    return { plain: [plain], tls: [tls], both: [plain, tls] }[offered.encryption];
  });
}

export type Device = "cpu" | "gpu";

export type Login = {
  address: string;
  worker: string;
  /** A fixed difficulty; null lets the pool find it. */
  difficulty: number | null;
  /** null takes the pool's default. */
  scheme: string | null;
  /** A referral code, which applies at a new address's first share. */
  referral?: string | null;
  /** Restricts a miner that can use both. */
  device?: Device;
};

export type Program = {
  id: string;
  name: string;
  /** What it mines with. */
  device: Device | "both";
  protocol: Endpoint["protocol"];
  /** Whether it can speak TLS. */
  hasTls: boolean;
  url: string | null;
  command: (endpoint: Endpoint, login: Login, backups: readonly Endpoint[]) => string;
  /** Absent if the coin has no flight sheets. */
  hiveOs?: {
    /** null if this miner does not run on HiveOS, which `unsupported` explains. */
    sheet: (
      endpoint: Endpoint,
      login: SheetLogin,
      backups: readonly Endpoint[],
    ) => FlightSheet | null;
    unsupported: string;
  };
};

/** HiveOS supplies the address and the worker's name. */
export type SheetLogin = Omit<Login, "address" | "worker">;

export type FlightSheet = {
  /** What is chosen in the flight sheet itself. */
  choices: Record<string, string>;
  /** Whether the miner is installed from a package, whose URL changes with every release. */
  isCustom: boolean;
  /** What is entered under "Setup Miner Config". */
  config: Record<string, string>;
};

const WORKER = /^[A-Za-z0-9_-]{1,32}$/;

export function isWorkerName(name: string): boolean {
  return WORKER.test(name);
}

/** The password of a miner: its options, or a letter that stands for none. */
export function passwordOf({ difficulty, scheme, referral }: Login): string {
  const options = [
    difficulty === null ? "" : `d=${difficulty}`,
    scheme === null ? "" : `scheme=${scheme}`,
    referral ? `ref=${referral}` : "",
  ];
  return options.filter(Boolean).join(",") || "x";
}

/** Host and port, with the brackets an IPv6 address needs. */
export function hostPort({ host, port }: Endpoint): string {
  return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}

/** The endpoint of a node that a program can use, plain before TLS, because every program speaks it. */
export function endpointFor(program: Program, endpoints: readonly Endpoint[]): Endpoint | null {
  const usable = endpoints.filter(
    (endpoint) => endpoint.protocol === program.protocol && (program.hasTls || !endpoint.is_tls),
  );
  return usable.find((endpoint) => !endpoint.is_tls) ?? usable[0] ?? null;
}
