// Adds a machine, commissions it and changes its labels, with the types that this command makes:
//   npx openapi-typescript openapi.json -o api.d.ts
import createClient, { type Client } from "openapi-fetch";
import type { paths } from "./api.js";

type Api = Client<paths>;

export const connect = (baseUrl: string, token: string): Api =>
  createClient<paths>({ baseUrl, headers: { Authorization: `Bearer ${token}` } });

export async function commission(api: Api, name: string, addr: string): Promise<string> {
  const labels = { rack: "r1", new: "yes" };
  const spec = { addr, host_group: "service-worker", labels, vars: { docker_log_max_size: "5m" } };
  const node = await api.POST("/v1/nodes", { body: { name, spec } });
  if (node.error) throw new Error(node.error.detail);

  const started = await api.POST("/v1/jobs", { body: { kind: "commission", nodes: [name] } });
  if (!started.data?.id) throw new Error(started.error?.detail);
  const query = { wait: "10m", follow_resumed: true };
  for (;;) {
    const job = await api.GET("/v1/jobs/{id}", { params: { path: { id: started.data.id }, query } });
    if (job.error) throw new Error(job.error.detail);
    if (!["queued", "running", "paused"].includes(job.data.state)) return job.data.state;
  }
}

export async function removeLabel(api: Api, name: string, label: string): Promise<void> {
  const body = { spec: { labels: { [label]: null } } };
  const { error } = await api.PATCH("/v1/nodes/{n}", { params: { path: { n: name } }, body });
  if (error) throw new Error(error.detail);
}

export async function setVariable(api: Api, name: string, size: string): Promise<string> {
  const nodes = [{ name, spec: { vars: { docker_log_max_size: size } } }];
  const plan = await api.POST("/v1/plans", {
    body: { changes: { nodes }, options: { max_unavailable: 1 } },
  });
  if (plan.error) throw new Error(plan.error.detail);
  if (!plan.data.id) return "unchanged";
  const path = { id: plan.data.id };
  const applied = await api.POST("/v1/plans/{id}/apply", { params: { path } });
  if (applied.error) throw new Error(applied.error.detail);
  const ended = await api.GET("/v1/plans/{id}", { params: { path, query: { wait: "10m" } } });
  if (ended.error) throw new Error(ended.error.detail);
  return ended.data.state;
}

export async function addedNodes(api: Api, after?: string): Promise<(string | undefined)[]> {
  const query = { type: "node.added", limit: 2, after };
  const { data, error } = await api.GET("/v1/events", { params: { query } });
  if (error) throw new Error(error.detail);
  const names = data.events.map(event => event.node);
  return data.next ? [...names, ...(await addedNodes(api, data.next))] : names;
}
