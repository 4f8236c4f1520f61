using KvStore.Backup;
using KvStore.Backup.Publishing;
using KvStore.Backup.Undo;
using KvStore.Client;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Slots;
using KvStore.History;
using KvStore.Hosting.Web.Access;

namespace KvStore.Hosting.Web.Api;

/// <summary>One restore to a moment, or its preview, as <c>kv restore --until</c> runs it.</summary>
internal sealed class RestoreJob(
    RestoreOrder order, StoreConnection store, SlotMap map, TimeProvider time, CancellationToken aborted)
{
    private readonly List<string> _warnings = [];
    private volatile string _progress = "reading the history";
    private Headroom[] _headroom = [];
    private bool _hasWritten;

    /// <summary>The current step, in words. Any thread may read it.</summary>
    public string Progress => _progress;

    /// <summary>Returns the last line of the answer: the result, or an error.</summary>
    /// <param name="sources">The nodes' histories.</param>
    /// <param name="cluster">Has the present keys.</param>
    /// <param name="limits">This node's. If another group's are lower, the restore ends with its refusal.</param>
    public async Task<object> RunAsync(IReadOnlyList<IHistorySource> sources, BackupCluster cluster, Reply limits)
    {
        try
        {
            _headroom = Headroom.OfThisProcess();
            var publisher = order.IsDryRun ? null : await store.OpenPublisherAsync(time, _warnings.Add);
            using var moment = new MomentCopy(order.Filter, Report);
            await moment.ReadAsync(sources, order.Moment, output: null, aborted);
            var nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
            moment.Plan.CheckLimits([new(limits, RangeSet.All, Group: null)], nowMs, writesAll: false);
            using var plan = await UndoPlan.MakeAsync(moment, cluster, order.Mode, nowMs, OwnerOf);
            if (publisher is not null)
                await WriteAsync(plan, publisher);
            return new { Result = CountsOf(plan, moment) };
        }
        catch (Exception error) when (error is BackupException or BackupRefusedException or BackupInterruptedException
            or InvalidReplyException or ApiException or IOException or UnauthorizedAccessException)
        {
            return new { Error = _hasWritten ? $"The restore is incomplete: {error.Message}" : error.Message };
        }
    }

    private object CountsOf(UndoPlan plan, MomentCopy moment) => new
    {
        Moment = MomentText.Of(moment.Time),
        moment.Sources,
        Warnings = moment.Warnings.Concat(_warnings).ToList(),
        plan.Restored,
        plan.Deleted,
        plan.Skipped,
        plan.Keys.Missing,
        plan.Keys.Changed,
        plan.Keys.Created,
        plan.Keys.Unchanged,
        plan.Keys.Expired,
        Definitions = plan.Libraries.Count + plan.Indexes.Count,
    };

    private string OwnerOf(int range) => map.Groups.First(group => group.Owned.Unpinned.Contains(range)).Name;

    private void Report(string text)
    {
        aborted.ThrowIfCancellationRequested();
        if (!_hasWritten)
            Array.ForEach(_headroom, static room => room.Check());
        _progress = text;
    }

    private async Task WriteAsync(UndoPlan plan, KeyPublisher publisher)
    {
        _hasWritten = true;
        await plan.WriteKeysAsync(publisher, overwrites: false, Report);
        var refusals = new List<string>();
        var definitions =
            new DefinitionRestore(async words => (await store.SendAsync([[.. words]]))[0], Report, refusals.Add);
        if (!await definitions.RunAsync(plan.Libraries, plan.Indexes, replaces: order.Mode != UndoMode.Missing))
            throw new BackupException(string.Join("; ", refusals));
    }
}
