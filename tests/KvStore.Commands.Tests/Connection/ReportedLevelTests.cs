using System.Text;
using KvStore.Commands.Sessions;
using KvStore.Commands.Users;
using KvStore.Core.Replication.Consistency;
using KvStore.Serving.Sessions;

namespace KvStore.Commands.Tests.Connection;

/// <summary>Levels that a node reports can be sent back, and have the same effect.</summary>
public sealed class ReportedLevelTests : IDisposable
{
    private static readonly string[] Names = ["default", "one", "leader", "quorum", "all", "linearizable"];

    private static readonly ConsistencyLevels[] Nodes =
    [
        .. from read in Enum.GetValues<ConsistencyLevel>()
           from write in Enum.GetValues<ConsistencyLevel>()
           from conditional in Enum.GetValues<ConsistencyLevel>()
           from local in Enum.GetValues<LocalCommands>()
           select new ConsistencyLevels(read, write, conditional) { Local = local },
    ];

    private static readonly ChosenLevels[] Choices =
    [
        .. from read in Names.Append("").Select(NamedLevel.Find)
           from write in Names.Append("").Select(NamedLevel.Find)
           from conditional in Names.Append("").Select(LevelNames.Find).Distinct()
           from isReadOnly in (bool[])[false, true]
           select new ChosenLevels(read, write, conditional) { ReadsLocally = isReadOnly },
    ];

    private static readonly ConsistencyLevels UsualNode =
        new(ConsistencyLevel.One, ConsistencyLevel.One, ConsistencyLevel.Leader);

    private readonly TestStore _store = new();

    public ReportedLevelTests()
    {
        _store.Serve();
    }

    public static TheoryData<string> Rules => new(Names.Select(static n => $"consistency={n}").Append("on"));

    public void Dispose() => _store.Dispose();

    [Theory]
    [MemberData(nameof(Rules))]
    public void In_every_configuration_the_report_restores_the_levels_of_a_connection(string rule)
    {
        Ask(_store.Session, $"ACL SETUSER default {rule}");
        var seen = new HashSet<(ConsistencyLevels, LocalCommands)>();

        foreach (var node in Nodes)
        {
            var session = Connect(node, "PING");
            CheckReport(session);
            foreach (var choice in Choices)
            {
                session.Chosen = choice;
                session.UpdateLevels();
                // Most of the combinations lead to levels that were checked already.
                if (seen.Add((session.Levels, node.Local)))
                    CheckReport(session);
            }
        }
    }

    [Theory]
    [InlineData(LocalCommands.Off, "read default write default conditional leader")]
    [InlineData(LocalCommands.Reads, "read one write default conditional leader")]
    [InlineData(LocalCommands.All, "read one write one conditional leader")]
    public void Only_what_a_follower_answers_itself_is_reported_as_one(LocalCommands local, string report) =>
        Ask(Connect(UsualNode with { Local = local }, "PING"), "CONSISTENCY").ShouldBe(report);

    [Theory]
    [InlineData("CONSISTENCY default")]
    [InlineData("CONSISTENCY one\nCONSISTENCY READ default WRITE default")]
    [InlineData("CONSISTENCY READ default WRITE default CONDITIONAL default")]
    [InlineData("ACL SETUSER default consistency=default\nAUTH default any")]
    public void Level_default_is_that_of_an_unconfigured_node_whatever_the_nodes_own_level(string commands)
    {
        var usual = Enum.GetValues<LocalCommands>()
            .ToDictionary(static local => local, local => RoutesOf(Connect(UsualNode with { Local = local }, "PING")));

        foreach (var node in Nodes)
            RoutesOf(Connect(node, commands)).ShouldBe(usual[node.Local], $"{node}");
    }

    [Theory]
    [MemberData(nameof(Rules))]
    public void A_user_that_is_rebuilt_from_ACL_LIST_or_GETUSER_has_the_same_level(string rule)
    {
        Ask(_store.Session, $"ACL SETUSER u on nopass +@all {rule}").ShouldBe("OK");
        var listed = _store.Send("ACL LIST\n").Split("user u ")[1].Split('\n')[0];
        var field = _store.Send("ACL GETUSER u\n").Split('\n').SkipWhile(static line => line != "consistency");

        Ask(_store.Session, $"ACL SETUSER listed {listed}").ShouldBe("OK");
        Ask(_store.Session, $"ACL SETUSER got on nopass +@all {field.ElementAtOrDefault(1)}").ShouldBe("OK");

        foreach (var node in Nodes)
        {
            var routes = RoutesOf(Connect(node, "AUTH u any"));
            RoutesOf(Connect(node, "AUTH listed any")).ShouldBe(routes);
            RoutesOf(Connect(node, "AUTH got any")).ShouldBe(routes);
        }
    }

    [Fact]
    public void A_forwarded_user_has_no_level()
    {
        var configured = new User("u", RuleBuilder.Read(StoreCommands.Table, "on consistency=default ~a", []));

        Encoding.Latin1.GetString(configured.Forwarded.Permissions).ShouldBe("on ~a resetchannels -@all");
    }

    // The level of each kind of command, with a leader and without.
    private static (Kinds, Kinds) RoutesOf(ClientSession session) =>
        (Kinds.Of(session.PreferredLevels), Kinds.Of(session.Levels));

    private void CheckReport(ClientSession session)
    {
        var (node, before, report) = (session.DefaultLevels, RoutesOf(session), Ask(session, "CONSISTENCY"));
        Ask(session, $"CONSISTENCY {report}").ShouldBe("OK");
        RoutesOf(session).ShouldBe(before, $"{report} at {node}");
        foreach (var between in (string[])["PING", "CONSISTENCY one", "CONSISTENCY all"])
            RoutesOf(Connect(node, $"{between}\nCONSISTENCY {report}")).ShouldBe(before, $"{report} at {node}");
    }

    private ClientSession Connect(ConsistencyLevels node, string commands)
    {
        var session = new ClientSession(9, "10.0.0.9:5000", "10.0.0.1:6100", 0) { DefaultLevels = node };
        Ask(session, commands).ShouldNotContain("ERR", Case.Sensitive);
        return session;
    }

    private string Ask(ClientSession session, string commands) =>
        _store.SendAs(session, commands + "\n").TrimEnd('\n').Replace('\n', ' ');

    private readonly record struct Kinds(
        ConsistencyLevel Read,
        ConsistencyLevel OrderedRead,
        ConsistencyLevel Write,
        ConsistencyLevel OrderedWrite,
        ConsistencyLevel Conditional,
        ConsistencyLevel Script)
    {
        public static Kinds Of(ConsistencyLevels of) =>
            new(of.Read, of.Of(CallKind.OrderedRead), of.Write, of.OfOrderedWrites, of.OfConditionals, of.Strongest);
    }
}
