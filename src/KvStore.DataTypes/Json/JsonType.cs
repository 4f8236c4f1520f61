using KvStore.Commands.Values.Json;
using KvStore.Commands.Values.Rdb;
using KvStore.Commands.Views;
using KvStore.Commands.Views.Settings;
using KvStore.Commands.Views.Types;
using KvStore.Core.Storage;
using KvStore.Core.Storage.Documents;

namespace KvStore.DataTypes.Json;

/// <summary>A document is a collection with one member, whose value is its <see cref="CompactJson"/>.</summary>
internal sealed class JsonType : EncodedType
{
    public const string TypeName = "ReJSON-RL";

    /// <summary>The name of the member. It is stored.</summary>
    public static ReadOnlySpan<byte> Member => OpenDocument.Member;

    public override KeyType Type => KeyType.Json;

    public override ReadOnlySpan<byte> Name => "ReJSON-RL"u8;

    public override KeyEvent MemberWritten => new(KeyspaceEventClasses.Modules, "json.set");

    public override KeyEvent MemberRemoved => new(KeyspaceEventClasses.Modules, "json.del");

    public override IEnumerable<(string Command, CommandEvents Events)> Events =>
        from spec in JsonTable.Commands
        where spec.Writes
        let written = spec.Name == "json.forget" ? MemberRemoved : new(KeyspaceEventClasses.Modules, spec.Name)
        select (spec.Name, new CommandEvents(written, MemberRemoved));

    /// <summary>Whether an entry from outside may be stored as a document.</summary>
    public static bool IsValid(ReadOnlySpan<byte> member, ReadOnlySpan<byte> value) =>
        member.SequenceEqual(Member) && CompactJson.IsValid(value, KeptDigits.All);

    public override ReadOnlySpan<byte> EncodingOf(MemberList members, EncodingLimits limits) => "raw"u8;

    public override void Dump(IKeyspace keyspace, ReadOnlySpan<byte> key, DumpOutput output)
    {
        keyspace.Collections(Type).TryGet(key, Member, out var entry);
        JsonDump.Write(entry.Value, output);
    }

    public override DumpedMembers? ReadDump(DumpFormat format, ref ByteCursor input, DumpBudget budget)
    {
        var ahead = input;
        if (format.Type != JsonDump.ModuleType || !JsonDump.CanRead(RdbText.ReadLength(ref ahead)))
            return null;
        try
        {
            var saved = JsonDump.Read(RdbText.ReadLength(ref input), ref input, budget);
            var text = CompactJson.Parse(saved, new JsonBudget(), KeptDigits.All).Text;
            budget.Allows((ulong)text.Length + JsonDump.OverheadBytes);
            return new([(Member.ToArray(), text.ToArray())]);
        }
        catch (JsonRefusedException)
        {
            input.Fail();
            return new([]);
        }
    }
}
