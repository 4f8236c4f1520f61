using KvStore.Core.Replication.Messages;
using KvStore.Serving.Views;

namespace KvStore.Node.Healing;

/// <summary>A member as the node that runs <c>KVCLUSTER DOWN-UNREACHABLE</c> sees it.</summary>
/// <param name="Name">Its name in the answer.</param>
/// <param name="Address">Its address.</param>
/// <param name="IsCounted">False while it joins: new nodes must not turn a minority into a majority.</param>
/// <param name="VotesIn">The group of which it may be a voter; null for none.</param>
/// <param name="IsSuspected">Whether any member flags it as unreachable. That member may be the faulty one.</param>
/// <param name="IsInContact">Whether it answers this node, or has seen its gossip through others.</param>
internal sealed record MemberContact(
    string Name, Address Address, bool IsCounted, string? VotesIn, bool IsSuspected, bool IsInContact);

/// <summary>Decides whom <c>KVCLUSTER DOWN-UNREACHABLE</c> downs. No commit depends on it.</summary>
internal static class ManualDowning
{
    public static AdministrationAnswer Run(IReadOnlyList<MemberContact> members, bool isForced, Action<Address> down)
    {
        var lost = members.Where(static m => m is { IsSuspected: true, IsInContact: false }).ToList();
        var spared = members.Where(static m => m is { IsSuspected: true, IsInContact: true }).ToList();
        var kept = spared.Count == 0 ? "" : $"; kept {Names(spared)}: flagged as unreachable, but still in contact";
        if (lost.Count == 0)
            return AdministrationAnswer.Done($"no member to down{kept}");
        var objection = Objection([.. members.Where(static m => m.IsCounted)]);
        if (objection is not null && !isForced)
        {
            return AdministrationAnswer.Refused(
                $"{objection}, so {Names(lost)} may be serving elsewhere; ask a node on that side, or add FORCE "
                + "(kv: --force) if that side is dead");
        }
        lost.ForEach(member => down(member.Address));
        var warning = objection is null ? "" : $", although {objection}";
        return AdministrationAnswer.Done($"downing {Names(lost)}{warning}{kept}");
    }

    // Counts contact, and not flags: a node that was just cut off flags the others one by one.
    private static string? Objection(List<MemberContact> members) =>
        members.Where(static m => m.VotesIn is not null)
            .GroupBy(static m => m.VotesIn, StringComparer.Ordinal)
            .Select(static voters => Minority([.. voters], $"voters of group '{voters.Key}'"))
            .Prepend(Minority(members, "members"))
            .FirstOrDefault(static objection => objection is not null);

    private static string? Minority(List<MemberContact> all, string noun)
    {
        var here = all.Count(static m => m.IsInContact);
        var isMajority = new Voters(all.Count).IsMajority(here);
        return isMajority ? null : $"this node's side has only {here} of {all.Count} {noun}";
    }

    private static string Names(List<MemberContact> members) => string.Join(", ", members.Select(static m => m.Name));
}
