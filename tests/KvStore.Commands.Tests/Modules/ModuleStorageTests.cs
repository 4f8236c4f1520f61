using System.Text;
using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.Modules;

/// <summary>The conformance of every module on one node.</summary>
public sealed class ModuleStorageTests : IDisposable
{
    private const int Additions = 300;

    private readonly TestStore _store = new();

    public static TheoryData<byte> Kinds => ModuleSample.Kinds;

    public void Dispose()
    {
        _store.ServerInfo.Failures.ShouldBeEmpty();
        _store.Dispose();
    }

    [Fact]
    public void Each_module_has_a_sample_and_a_kind_of_its_own() =>
        StoreCommands.Table.Types.Modules.Select(static module => (module.Kind, module.TypeName))
            .ShouldBe(ModuleSample.All.Select(static sample => (sample.Kind, sample.Type)));

    [Theory]
    [MemberData(nameof(Kinds))]
    public void A_value_is_restored_copied_renamed_and_moved_and_can_still_be_added_to(byte kind)
    {
        var sample = ModuleSample.Of(kind);
        Ask(sample.Fill("k", Additions)).ShouldNotContain("ERR");

        _store.Resp("RESTORE", "restored", "0", Dump("k")).ShouldBe("+OK\r\n");
        var expected = Ask(sample.Adding("k", Additions + 1), sample.Reading("k"));

        Ask("COPY restored copy", "RENAME copy moved", "MOVE moved 1", "SELECT 1").ShouldBe("1 OK 1 OK");
        Ask("TYPE moved").ShouldBe(sample.Type);
        Ask(sample.Adding("moved", Additions + 1), sample.Reading("moved")).ShouldBe(expected);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public void A_value_expires_whole_with_what_was_added_later(byte kind)
    {
        var sample = ModuleSample.Of(kind);
        Ask([.. sample.Fill("fresh", 1), .. sample.Fill("k", 1), "PEXPIRE k 100", .. sample.Fill("k", Additions)[2..]]);
        Ask("PTTL k").ShouldBe("100");

        _store.Replica.Advance(TestStore.StartMs + 101);

        Ask("EXISTS k").ShouldBe("0");
        Ask(sample.Fill("k", 1));
        Ask(sample.Reading("k"), "PTTL k").ShouldBe(Ask(sample.Reading("fresh"), "PTTL fresh"));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public void Eviction_removes_whole_values(byte kind)
    {
        var (sample, empty) = (ModuleSample.Of(kind), _store.Replica.Data.MemoryBytes);
        var keys = Enumerable.Range(0, 20).Select(static i => $"k{i}").ToList();
        keys.ForEach(key => Ask(sample.Fill(key, Additions)));
        var dumps = keys.ConvertAll(Dump);

        _store.Replica.Administration.ChangeMemoryLimit(
            (empty + _store.Replica.Data.MemoryBytes) / 2, EvictionPolicy.AllKeysLru);
        for (var slice = 0; slice < 1_000 && !_store.Replica.Data.Writes.MakeRoom(); slice++)
            _store.Replica.Tick();

        var kept = keys.FindAll(key => Ask($"EXISTS {key}") == "1");
        kept.Count.ShouldBeLessThan(keys.Count);
        kept.ShouldAllBe(key => Dump(key) == dumps[keys.IndexOf(key)]);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public void SCAN_finds_it_by_its_type_and_the_commands_of_other_types_refuse_it(byte kind)
    {
        var sample = ModuleSample.Of(kind);
        var others = ModuleSample.All.Where(other => other.Type != sample.Type).ToList();
        Ask([.. sample.Fill("k", 1), "SET text v", .. others.SelectMany(static s => s.Fill($"k{s.Kind}", 1))]);
        var before = Dump("k");

        Ask($"SCAN 0 COUNT 1000 TYPE {sample.Type}").ShouldBe("0 k");
        foreach (var command in others.Select(static other => other.Adding("k", 2)).Append("HSET k f v"))
            _store.Send(command + "\r\n").ShouldStartWith("-", customMessage: command);
        _store.Send(sample.Adding("text", 2) + "\r\n").ShouldStartWith("-");

        Dump("k").ShouldBe(before);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public void Its_ACL_category_and_the_rules_on_keys_apply(byte kind)
    {
        var sample = ModuleSample.Of(kind);
        Ask([.. sample.Fill("k", 1), .. sample.Fill("other", 1)]);
        Ask($"ACL SETUSER app on nopass ~k +@{sample.Category}", "ACL SETUSER reader on nopass ~* +@read");

        Ask("AUTH app x", sample.Adding("k", 2), sample.Reading("k")).ShouldNotContain("NOPERM");
        Ask(sample.Adding("other", 2)).ShouldContain("NOPERM");
        Ask("AUTH reader x", sample.Reading("k")).ShouldNotContain("NOPERM");
        Ask(sample.Adding("k", 3)).ShouldContain("NOPERM");
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public void An_addition_is_one_keyspace_event(byte kind)
    {
        var (sample, subscriber) = (ModuleSample.Of(kind), TestStore.Connect(9));
        Ask(sample.Fill("k", 1));
        _store.Notify("KA");
        _store.SendAs(subscriber, "SUBSCRIBE __keyspace@0__:k\r\n");

        Ask(sample.Adding("k", 2), sample.Reading("k"), "DEL k");

        ((TestPushes)subscriber.Pushes!).Take().Split("\r\n").Where(static (_, line) => line % 7 == 6)
            .ShouldBe([sample.Add.Split(' ')[0].ToLowerInvariant(), "del"]);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public void It_is_not_backed_up_in_a_format_that_lacks_it(byte kind)
    {
        Ask(ModuleSample.Of(kind).Fill("k", 1));

        Ask("KVDATA EXPORT 0 FORMAT 8").ShouldContain("needs backup format 9");
    }

    [Fact]
    public void A_member_from_a_backup_replaces_the_value_of_a_higher_kind()
    {
        _store.ServerInfo.Data.Target = _store.Replica;
        Ask([.. ModuleSample.Of(1).Fill("old", 0), .. ModuleSample.Of(4).Fill("k", 3)]);
        var header = Encoding.Latin1.GetString(_store.Replica.Data.Members("old"u8, out _)[0].Value);

        _store.Resp("KVDATA", "IMPORT", "\u00ff\u0080\u0001k\u0001", header, "0").ShouldBe("+OK\r\n");

        Ask("TYPE k").ShouldBe(ModuleSample.Of(1).Type);
    }

    [Fact]
    public void A_member_of_an_unknown_kind_is_refused() =>
        _store.Resp("KVDATA", "IMPORT", "\u00ff\u0080\u0001k\u00f0", "x", "0").ShouldContain("does not have");

    private string Ask(params string[] lines) =>
        _store.Send(string.Join('\n', lines) + "\n").TrimEnd('\n').Replace('\n', ' ');

    private string Dump(string key) => _store.Resp("DUMP", key).Split("\r\n", 2)[1][..^2];
}
