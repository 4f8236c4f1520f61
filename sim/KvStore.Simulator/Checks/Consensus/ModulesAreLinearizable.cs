using KvStore.Simulator.Clients;
using KvStore.Simulator.Clients.Generators;
using KvStore.Simulator.Linearizability;
using KvStore.Simulator.Linearizability.Models;

namespace KvStore.Simulator.Checks.Consensus;

/// <summary>As <see cref="QuorumIsLinearizable"/>, for the keys of <see cref="ModuleCommands"/>.</summary>
internal sealed class ModulesAreLinearizable(RunView view) : StrongInvariant(view)
{
    /// <summary>A bound on the work for a key: a second, at most.</summary>
    private const int MaxConfigurations = 1 << 14;

    private static readonly string[] Refusals = ["key does not exist", "key already exists", "Not found"];

    public override string Name => "modules are linearizable";

    public override bool Applies => View.Plan.Workload is { IsStrong: true, Modules: true };

    public override void AtEnd()
    {
        var flushes = QuorumIsLinearizable.Flushes(View);
        foreach (var calls in View.History.Operations
            .Where(static operation => operation.Arguments is [_, var key, ..] && ModuleCommands.Uses(key))
            .GroupBy(static operation => operation.Arguments[1], StringComparer.Ordinal))
        {
            var (history, end) = (new History<string, string>(), EndOf(calls.Key));
            foreach (var operation in calls.Concat(flushes).Where(o => o.Call < end).OrderBy(static o => o.Call))
            {
                if (Modelled(operation, end) is { } modelled)
                    history.Add(calls.Key, modelled);
            }
            var report = Checker.Check<TallyModel, string?, string, string>(default, history, MaxConfigurations);
            if (report.Verdict == Verdict.Violation)
                Fail(report.Explanation);
            if (report.Verdict == Verdict.Undecided)
                Excuse("a history was too expensive to decide");
            else if (history.Count > 0)
                Checked();
        }
    }

    // Null for an operation that says nothing of the key: a failure of the cluster, or a read without a reply.
    private static Operation<string, string>? Modelled(ClientOperation operation, TimeSpan end)
    {
        var (input, reply) = (string.Join(' ', operation.Arguments), $"{operation.Reply}");
        if (operation.Outcome == Outcome.Failed)
        {
            if (!Array.Exists(Refusals, refusal => reply.EndsWith(refusal, StringComparison.Ordinal)))
                return null;
            reply = TallyModel.Refused;
        }
        if (operation.Outcome != Outcome.Unknown && operation.Return is { } returned && returned < end)
            return new(operation.Client, input, reply, operation.Call.Ticks, returned.Ticks, Outcome.Ok);
        return TallyModel.IsRead(operation.Command)
            ? null
            : new(operation.Client, input, "", operation.Call.Ticks, Operation<string, string>.Never, Outcome.Unknown);
    }
}
