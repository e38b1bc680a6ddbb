// Mining programs and their command lines, which follow each program's help text. Addresses and
// names are validated earlier, so only shell metacharacters need quoting.

export type Endpoint = {
  protocol: string;
  host: string;
  port: number;
  is_tls: boolean;
  /** The scheme of miners that select none, if the port has its own. */
  default_scheme?: string | null;
};

/** A listener as the API reports it. */
export type OfferedEndpoint = {
  protocol: Endpoint["protocol"];
  host: string | null;
  port: number;
  encryption: "plain" | "tls" | "both";
};

/**
 * A node's endpoints; a port that accepts both plain and TLS connections yields two. A node without
 * a configured host name uses that of its API, or else that of this page.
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
  /** A fixed difficulty; null lets the pool adjust it. */
  difficulty: number | null;
  /** null selects the pool's default. */
  scheme: string | null;
  /** A referral code, which applies at a new address's first share. */
  referral?: string | null;
  /** Restricts a miner that can use both. */
  device?: Device;
};

export type Program = {
  id: string;
  name: string;
  device: Device | "both";
  protocol: Endpoint["protocol"];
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

/** A miner's password: its options, or a placeholder letter if there are none. */
export function passwordOf({ difficulty, scheme, referral }: Login): string {
  const options = [
    difficulty === null ? "" : `d=${difficulty}`,
    scheme === null ? "" : `scheme=${scheme}`,
    referral ? `ref=${referral}` : "",
  ];
  return options.filter(Boolean).join(",") || "x";
}

/** Host and port, with the brackets an IPv6 address needs. A URL's host already has them. */
export function hostPort({ host, port }: Endpoint): string {
  return host.includes(":") && host[0] !== "[" ? `[${host}]:${port}` : `${host}:${port}`;
}

/**
 * The node's endpoint for a program. Plain is preferred to TLS, because every program supports it.
 */
export function endpointFor(program: Program, endpoints: readonly Endpoint[]): Endpoint | null {
  const usable = endpoints.filter(
    (endpoint) => endpoint.protocol === program.protocol && (program.hasTls || !endpoint.is_tls),
  );
  return usable.find((endpoint) => !endpoint.is_tls) ?? usable[0] ?? null;
}
