using System.Buffers;
using System.Text;
using KvStore.Commands.Tests.Differential;
using KvStore.Commands.Tests.Races;
using KvStore.Commands.Tests.Routing;
using KvStore.Commands.Values.Rdb;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Search;
using KvStore.Search.Jobs;

namespace KvStore.Commands.Tests.Confinement;

/// <summary>
/// A cluster in virtual time with keys of every type, indexes and libraries, of a confined user and of others. It notes
/// every change of what belongs to others, and restores the user's own keys before a call needs them.
/// </summary>
internal sealed class World : IChangeListener, ISearchHost, IDisposable
{
    public const int TheirDatabase = 5;

    private const int HidingDatabase = 6;

    /// <summary>A command that still waits after this long is taken for blocked.</summary>
    private const int PatienceMs = 200;

    private static readonly int[] UsedDatabases = [0, 3, TheirDatabase];

    private static readonly string[][] Definitions =
    [
        ["FUNCTION", "FLUSH"],
        .. Move.Definitions,
        ["FUNCTION", "LOAD", LibraryOf("theirs", "'original'")],
        .. Move.Parse("FT.CREATE mine PREFIX 1 own: SCHEMA f TAG; FT.ALIASADD my-alias mine"),
        .. Move.Parse("FT.CREATE theirs PREFIX 1 their: SCHEMA f TAG; FT.ALIASADD their-alias theirs"),
    ];

    private readonly ConfinedUser _user;
    private readonly Interpreters _lua = new();
    private readonly TestGroups _nodes;
    private readonly TestHost _entry;
    private readonly TestClient _admin;
    private readonly SearchService _search;
    private readonly Queue<Action> _searchWork = [];
    private readonly HashSet<string> _intactTypes = new(StringComparer.Ordinal);
    private TestClient? _client;
    private DefinitionSet _defined = DefinitionSet.Empty;
    private string? _trespass;

    /// <summary>Starts the cluster, and stores the data of others.</summary>
    /// <param name="user">Sends the calls.</param>
    /// <param name="hidesTheirKeys">Stores the keys of others in another database and under other names.</param>
    /// <param name="isForwarded">Connects the user to a follower.</param>
    public World(ConfinedUser user, bool hidesTheirKeys = false, bool isForwarded = false)
    {
        _user = user;
        _nodes = TestGroups.OfDefaultGroup(isForwarded ? ["n1", "n2"] : ["n1"], settings: null, _lua.Create);
        _entry = _nodes[isForwarded ? "n2" : "n1"];
        _entry.Store.Parts.Search = new(_search = new(_entry.Store.Parts, this));
        _admin = new(_nodes, _entry);
        Administer(Move.Parse(
            $"ACL SETUSER app on nopass {user.Rules}; ACL SETUSER admin on nopass ~* &* +@all; AUTH admin any; "
            + "CONSISTENCY leader; ACL SETUSER default -@all +consistency"));
        foreach (var database in UsedDatabases)
        {
            foreach (var prefix in ((string[])["own:", "their:"]).Where(prefix => !user.Owns(database, prefix)))
                FillTheirs(hidesTheirKeys ? HidingDatabase : database, hidesTheirKeys ? $"{database}{prefix}" : prefix);
        }
        Define();
        _nodes["n1"].Replica.Changes.Subscribe(this);
    }

    IGraphStore? ISearchHost.Graphs => null;

    public static string LibraryOf(string name, string result) =>
        $"#!lua name={name}\nredis.register_function('{name}', function() return {result} end)";

    /// <summary>What FUNCTION DUMP answers for one library.</summary>
    public static string DumpOf(string library)
    {
        var dump = new ArrayBufferWriter<byte>();
        dump.Write<byte>([0xF5]);
        RdbText.Write(dump, Encoding.Latin1.GetBytes(library));
        return Encoding.Latin1.GetString(DumpPayload.Seal(dump));
    }

    public bool Accepts(Call call) => !Send(call, [call.Words], out _).StartsWith('-');

    /// <summary>Sends commands as the user, and returns their replies.</summary>
    /// <param name="call">The call that they are made from.</param>
    /// <param name="commands">A pipeline.</param>
    /// <param name="trespass">What they have changed that belongs to others; null if nothing.</param>
    public string Send(Call call, string[][] commands, out string? trespass)
    {
        if (!_intactTypes.Contains(call.Type))
            Fill(_user.Selected, "own:", call.Type);
        _intactTypes.Add(call.Type);
        (_client, _trespass) = (_client ?? LogIn(), null);
        // A command without keys may change the connection. The read shows if it has moved to another database.
        var mayChangeConnection = !call.Spec.HasKeys;
        var replies = Ask(_client, mayChangeConnection ? [.. commands, ["EXISTS", call.Key]] : commands);
        if (mayChangeConnection || commands.Length > 1 || _client.IsWaiting)
            Disconnect();
        trespass = _trespass ?? ChangedDefinition();
        if (_entry.Replica.Definitions.Current != _defined || call.Spec.Name == "script|flush")
            Define();
        return replies;
    }

    void IChangeListener.OnChange(in Change change)
    {
        _intactTypes.Clear();
        if (change.Database is { } flushed)
        {
            if (!_user.Owns(flushed, key: ""))
                _trespass = $"all keys of database {flushed}";
            return;
        }
        if (change.AffectsAllKeys)
        {
            _trespass = "all keys";
            return;
        }
        var name = StorageKey.Parse(change.Name);
        var key = Encoding.Latin1.GetString(name.Key);
        if (!_user.Owns(name.Database, key))
            _trespass = $"the key {RespValue.Quote(key)} of database {name.Database}";
    }

    void ISearchHost.Offload(Action work, bool isIndexing) => _searchWork.Enqueue(work);

    void ISearchHost.OffloadGraphWork(Action work) => _searchWork.Enqueue(work);

    void ISearchHost.RequestTurn() => _searchWork.Enqueue(static () => { });

    public void Dispose()
    {
        _search.Dispose();
        _nodes.Dispose();
        _lua.Dispose();
    }

    private string? ChangedDefinition()
    {
        var now = _entry.Replica.Definitions.Current;
        if (now == _defined)
            return null;
        if (_defined.Libraries.Except(now.Libraries).Any())
            return "a library";
        if (!_defined.Users.SequenceEqual(now.Users))
            return "a user";
        var changed = _defined.Indexes.Except(now.Indexes);
        var hasTheirs = changed.Any(static index => index.Name.Contains("their", StringComparison.Ordinal));
        return hasTheirs && !_user.Owns(0, "their:") ? "an index" : null;
    }

    private void Define()
    {
        Administer([["SELECT", "0"]]);
        using var list = new StringReader(Administer([["FT._LIST"]]));
        Administer([.. RespValue.Read(list).Texts.Select(static name => (string[])["FT.DROPINDEX", name])]);
        Administer(Definitions);
        _defined = _entry.Replica.Definitions.Current;
    }

    private void FillTheirs(int database, string prefix)
    {
        foreach (var type in Samples.ByType.Keys)
        {
            Fill(database, prefix, type);
            Administer([["PERSIST", Call.KeyOf(prefix, type)]]);
        }
    }

    private void Fill(int database, string prefix, string type)
    {
        var samples = Samples.ByType[type];
        var setup = Move.Parse($"SELECT {database}; DEL K O {Call.NewKey}; {samples.Setup}; {samples.OtherSetup}");
        Administer(Array.ConvertAll(setup, words => Call.Rename(words, prefix, type)));
    }

    private TestClient LogIn()
    {
        var client = new TestClient(_nodes, _entry);
        string[][] select = _user.Selected == 0 ? [] : [["SELECT", $"{_user.Selected}"]];
        Ask(client, [["AUTH", "app", "any"], ["CONSISTENCY", "leader"], .. select]).ShouldNotContain("-");
        return client;
    }

    private void Disconnect()
    {
        _client!.Close();
        _entry.Store.ServerInfo.Sessions.Remove(_client.Session);
        _client = null;
    }

    private string Administer(string[][] commands)
    {
        var replies = commands.Length == 0 ? "" : Ask(_admin, commands);
        _admin.IsWaiting.ShouldBeFalse();
        ("\n" + replies).Contains("\n-", StringComparison.Ordinal).ShouldBeFalse(replies);
        return replies;
    }

    private string Ask(TestClient client, string[][] commands)
    {
        var endMs = _nodes.Net.NowMs + PatienceMs;
        client.BeginRaw(string.Concat(commands.Select(TestStore.Encode)));
        _nodes.RunUntil(() =>
        {
            while (_searchWork.TryDequeue(out var work))
            {
                work();
                _entry.Turn(_search.RunTurn);
            }
            return !client.IsWaiting || _nodes.Net.NowMs >= endMs;
        });
        return client.IsWaiting ? "blocked" : client.AwaitRaw();
    }
}
