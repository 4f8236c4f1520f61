using KvStore.Engine.Downing;

namespace KvStore.Engine.Tests.Membership;

/// <summary>The rule of both engines. A node's uid is its index.</summary>
public sealed class DowningRuleTests
{
    private const long StableAfterMs = 5000;
    private const long TickMs = 250;

    private readonly DowningPolicy _policy = new(StableAfterMs);
    private long _nowMs;

    // A letter for each member: Up, Returning, Joining or Leaving and connected; x is suspected and silent, q only
    // silent, h silent and unheard, u only unheard, and i suspected but connected. The first member decides.
    [Theory]
    [InlineData("UUx", "aaa", "", "2")]
    [InlineData("Uxx", "aaa", "", "0")]
    [InlineData("Ux", "aa", "", "1")]
    [InlineData("UUi", "aaa", "", "")]
    [InlineData("Uix", "aaa", "", "2")]
    [InlineData("UUq", "aaa", "", "")]
    [InlineData("URx", "aaa", "2", "2")]
    [InlineData("URq", "aaa", "2", "2")]
    [InlineData("ULx", "aaa", "2", "2")]
    [InlineData("JUxx", "aaaa", "23", "23")]
    [InlineData("JUxx", "-aaa", "", "0")]
    [InlineData("JJUxxxx", "aaaaaaa", "3456", "3456")]
    [InlineData("UJxx", "aaaa", "", "0")]
    [InlineData("Jxx", "aaa", "0", "0")]
    [InlineData("JRx", "aaa", "0", "0")]
    [InlineData("JRR", "aaa", "0", "0")]
    [InlineData("UURxx", "aaaaa", "34", "34")]
    [InlineData("URxxx", "aaaaa", "", "0")]
    [InlineData("UUURq", "aaaaa", "", "")]
    [InlineData("UUURh", "aaaaa", "4", "4")]
    [InlineData("UURh", "aaab", "", "")]
    [InlineData("UUh", "aaa", "", "")]
    [InlineData("Uux", "aaa", "", "")]
    [InlineData("UUuux", "aaaaa", "", "4")]
    [InlineData("UUxxx", "aaa--", "", "234")]
    [InlineData("UURxx", "aaabb", "", "34")]
    [InlineData("URxxx", "aaabb", "234", "234")]
    public void A_view_downs_these_members_early_and_these_after_stable_after(
        string members, string groups, string early, string late)
    {
        var rule = new DowningRule(Node(0), _policy);
        Run(rule, View(members, groups), DowningRule.SilenceMs - TickMs).ShouldBe("");
        Run(rule, View(members, groups), TickMs).ShouldBe(early);
        Run(rule, View(members, groups), StableAfterMs).ShouldBe(late);
    }

    [Fact]
    public void A_node_that_was_cut_off_does_not_down_the_member_that_it_reaches_last()
    {
        var rule = new DowningRule(Node(0), _policy);
        Run(rule, View("Uxx"), StableAfterMs - TickMs).ShouldBe("");
        Run(rule, View("UUx"), StableAfterMs - TickMs).ShouldBe("");
    }

    [Fact]
    public void A_node_whose_store_hears_the_others_again_gives_the_gossip_time_to_follow_once()
    {
        var rule = new DowningRule(Node(0), _policy);
        var cutOff = Array.ConvertAll(View("Uxx"), static member => member with { IsUnheard = member.IsSuspected });
        Run(rule, cutOff, StableAfterMs - TickMs).ShouldBe("");
        Run(rule, View("Uxx"), (StableAfterMs / 2) - TickMs).ShouldBe("");
        Run(rule, cutOff, TickMs).ShouldBe("");
        Run(rule, View("Uxx"), TickMs).ShouldBe("0");
    }

    [Fact]
    public void A_join_waits_a_moment_for_a_member_that_the_store_hears_again()
    {
        var rule = new DowningRule(Node(0), _policy);
        var cutOff = Array.ConvertAll(View("UUx"), static member => member with { IsUnheard = member.IsSuspected });
        Run(rule, cutOff, 2 * DowningRule.SilenceMs).ShouldBe("");
        Run(rule, View("UUxJ", "aaaa"), DowningRule.SilenceMs).ShouldBe("");
        Run(rule, View("UUxJ", "aaaa"), TickMs).ShouldBe("2");
    }

    [Fact]
    public void A_pause_of_this_node_is_not_the_silence_of_others()
    {
        var rule = new DowningRule(Node(0), _policy);
        Run(rule, View("UUx"), TickMs);
        _nowMs += StableAfterMs;
        Run(rule, View("UUx"), TickMs).ShouldBe("");
    }

    [Fact]
    public void A_member_that_answers_heartbeats_and_never_gossips_is_downed() =>
        Run(new DowningRule(Node(0), _policy), View("UUq"), DowningRule.UnsuspectedMs).ShouldBe("2");

    [Fact]
    public void A_node_accepts_its_removal_from_a_majority_and_not_from_one_member()
    {
        var rule = new DowningRule(Node(0), _policy);
        rule.OnRemovedBy(Node(2));
        Run(rule, View("UUU"), StableAfterMs).ShouldBe("2");
        rule.OnRemovedBy(Node(1));
        Run(rule, View("UUU"), TickMs).ShouldBe("0");
    }

    [Theory]
    [InlineData("UUi", false)]
    [InlineData("UJi", true)]
    public void Suspicion_is_withdrawn_for_a_join(string members, bool withdraws)
    {
        _policy.Update(static _ => "a", static _ => false);
        var step = new DowningRule(Node(0), _policy).Decide(View(members), TickMs);
        (step is DowningStep.WithdrawSuspicion).ShouldBe(withdraws);
    }

    [Fact]
    public void A_silent_member_stays_suspected_and_does_not_delay_the_withdrawal_for_a_connected_one() =>
        new DowningRule(Node(0), _policy).Decide(View("UJix", "aaaa"), TickMs)
            .ShouldBeOfType<DowningStep.WithdrawSuspicion>().Nodes.ShouldBe([Node(2)]);

    [Theory]
    [InlineData("stable-after = 3s", true)]
    [InlineData("down-all-when-unstable = off", true)]
    [InlineData("down-all-when-unstable = on", false)]
    [InlineData("keep-majority.role = core", false)]
    [InlineData("active-strategy = keep-oldest", false)]
    public void The_rule_replaces_only_plain_keep_majority(string setting, bool applies) =>
        (DowningPolicy.From(ConfigurationFactory.ParseString($$"""
            akka.cluster.downing-provider-class = "Akka.Cluster.SBR.SplitBrainResolverProvider, Akka.Cluster"
            akka.cluster.split-brain-resolver { active-strategy = keep-majority, {{setting}} }
            """)) is not null).ShouldBe(applies);

    [Fact]
    public void Whatever_the_other_links_do_no_gossip_can_down_a_connected_majority_of_voters()
    {
        for (var seed = 0; seed < 200; seed++)
        {
            var random = new Random(seed);
            var voters = 3 + (2 * random.Next(2));
            var groups = (new string('a', voters) + "-bb-b"[..random.Next(6)]).ToCharArray();
            random.Shuffle(groups);
            int[] all = [.. Enumerable.Range(0, groups.Length)];
            var healthy = all.Where(i => groups[i] == 'a').Skip(random.Next(2)).Take((voters / 2) + 1).ToList();
            var rules = Array.ConvertAll(all, i => new DowningRule(Node(i), _policy));
            for (var phase = 0; phase < 4; phase++)
            {
                var links = all.SelectMany(a => all[..a].Select(b => (a, b)))
                    .Where(link => (healthy.Contains(link.a) && healthy.Contains(link.b)) || random.Next(5) == 0)
                    .ToList();
                var forMs = random.Next(1, 30) * TickMs;
                foreach (var node in all)
                {
                    var side = SideOf(node, links);
                    var view = View(string.Concat(all.Select(i => side.Contains(i) ? 'i' : 'x')), new string(groups));
                    var (downed, others) = (Run(rules[node], view, forMs), string.Concat(all.Except(side)));
                    string[] allowed = !side.Overlaps(healthy) ? ["", others, $"{node}"]
                        : forMs < StableAfterMs ? ["", others]
                        : [others];
                    allowed.ShouldContain(downed, $"seed {seed}, node {node}");
                }
            }
        }
    }

    private static HashSet<int> SideOf(int node, List<(int A, int B)> links)
    {
        HashSet<int> side = [node];
        while (links.FindIndex(link => side.Contains(link.A) != side.Contains(link.B)) is >= 0 and var index)
            side.UnionWith([links[index].A, links[index].B]);
        return side;
    }

    private static UniqueAddress Node(int index) => new(new Address("akka.tcp", "test", $"n{index}", 4053), index);

    private static MemberView[] View(string members, string groups = "aaa") =>
    [
        .. members.Select((kind, i) => new MemberView(Node(i), StatusOf(kind), groups[i] == '-' ? null : $"{groups[i]}")
        {
            HasSeenGossip = kind is not ('x' or 'q' or 'h' or 'R'),
            IsSuspected = kind is 'x' or 'i' or 'R',
            IsUnheard = kind is 'h' or 'u',
            HasSuccessor = kind == 'R',
        }),
    ];

    private static MemberStatus StatusOf(char kind) => kind switch
    {
        'R' => MemberStatus.Down,
        'J' => MemberStatus.Joining,
        'L' => MemberStatus.Leaving,
        _ => MemberStatus.Up,
    };

    // Returns the indexes of the members that are downed first.
    private string Run(DowningRule rule, MemberView[] view, long forMs)
    {
        for (var tick = 0; tick < forMs / TickMs; tick++)
        {
            if (rule.Decide(view, _nowMs += TickMs) is DowningStep.Down down)
                return string.Concat(down.Nodes.Select(static node => node.Uid));
        }
        return "";
    }
}
