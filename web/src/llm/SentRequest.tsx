// A call as its provider got it, from the audit log.
import { get, itemPath, withQuery } from "../api/client";
import { usePoll } from "../api/hooks";
import { Facts, Notice } from "../ui/basics";
import { Modal } from "../ui/dialogs";

async function load(path: string): Promise<string> {
  const [found] = (await get<{ entries: { id: string }[] }>(path)).entries;
  if (!found) return "The audit log does not have this call yet.";
  const entry = await get<{ provider_request_body?: string }>(itemPath("/audit/log", found.id));
  return entry.provider_request_body ?? "No provider got this call, or llm.audit.logProviderRequests is off.";
}

export function SentRequest({ requestId, onClose }: { requestId: string; onClose: () => void }) {
  const { data, error } = usePoll(
    withQuery("/audit/log", { kind: "request", days: "2", search: requestId }),
    2000,
    load,
  );
  return (
    <Modal title="The request as the provider got it" onClose={onClose}>
      <Notice>{error?.message}</Notice>
      <Facts facts={{ Body: data ?? "…" }} />
    </Modal>
  );
}
