using KvStore.Commands.Tests.Routing;
using KvStore.Core.Backup;
using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.Indexes;

/// <summary>Index definitions in the log and between nodes.</summary>
public sealed class StoredIndexTests
{
    [Fact]
    public void An_index_keeps_its_bytes()
    {
        var stored = Convert.FromHexString(
            "010100" + "0100000000000000" + "0420202069" + "0E000000" + "02000000" + "0100000078" + "01000000FF");
        var text = StoredCommands.Encode("x", "\u00ff");

        DefinitionSet.Empty.With(DefinitionKind.Index, nowMs: 0, ("i", text)).Bytes.ToArray().ShouldBe(stored);
        DefinitionSet.Decode(stored).Indexes.ShouldBe([("i", text)]);
        DefinitionSet.Decode(stored).Libraries.ShouldBeEmpty();
    }

    [Fact]
    public void Even_a_deleted_index_needs_protocol_16_to_be_read()
    {
        var deleted = DefinitionSet.Empty.With(DefinitionKind.Index, nowMs: 0, ("i", ""));

        deleted.HasIndexes.ShouldBeFalse();
        new UsersUpdate(new(1), deleted).SinceProtocol.ShouldBe(ProtocolVersion.LastingFaults);
    }

    [Fact]
    public void Nothing_about_indexes_is_accepted_before_protocol_16()
    {
        using var nodes = TestGroups.OfDefaultGroup(settings: new() { ProtocolLimit = 15 }, "n1");

        nodes["n1"].Replica.Definitions.PutIndexes(("i", "text")).ShouldStartWith("ERR indexes need protocol 16");
        nodes.Connect("n1").Lines("FLUSHALL KEEPINDEXES").ShouldBe("ERR syntax error");
    }

    [Theory]
    [InlineData(16, DefinitionSet.MaxUnsplitIndexes + 1, 1)]
    [InlineData(16, 1, DefinitionSet.MaxIndexBytes)]
    [InlineData(17, DefinitionSet.MaxIndexes + 1, 1)]
    [InlineData(17, DefinitionSet.MaxTotalIndexBytes / DefinitionSet.MaxIndexBytes, DefinitionSet.MaxIndexBytes)]
    public void Their_number_and_size_are_bounded(int protocol, int count, int bytes)
    {
        using var nodes = TestGroups.OfDefaultGroup(settings: new() { ProtocolLimit = protocol }, "n1");
        var (definitions, text) = (nodes["n1"].Replica.Definitions, new string('x', bytes));

        definitions.PutIndexes([.. Enumerable.Range(0, count).Select(i => ($"i{i}", text))])
            .ShouldStartWith("ERR too many indexes");
        definitions.Current.HasIndexes.ShouldBeFalse();
    }
}
