using System.Text;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage.Documents;
using KvStore.Core.Versioning;

namespace KvStore.Simulator.Ledgers;

/// <summary>Every version of every JSON document, so that the invariants see a patch as the value it writes.</summary>
internal sealed class DocumentLedger
{
    private readonly Dictionary<(string Name, VersionStamp Version), byte[]> _texts = [];

    public EntryRecord Whole(EntryRecord record)
    {
        if (record.Kind is not (RecordKind.Value or RecordKind.Patch) || !DocumentStore.IsDocument(record.Key))
            return record;
        var name = Encoding.Latin1.GetString(record.Key);
        var patch = record.Kind == RecordKind.Patch ? Patch.Decode(record.Value) : null;
        var text = _texts[(name, record.Version)] = patch?.ApplyTo(_texts[(name, patch.Base)]) ?? [.. record.Value];
        return new(RecordKind.Value, record.Version, record.Replaced, record.ExpiresAtMs, record.Key, text);
    }
}
