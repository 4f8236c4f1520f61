using Akka.Actor.Setup;
using KvStore.Engine.Downing;

namespace KvStore.Engine.Membership;

/// <summary>Puts the <see cref="DowningRule"/> in the place of Akka's resolver. Created by Akka.NET.</summary>
internal sealed class MajorityDowningProvider(ActorSystem system, Cluster cluster) : IDowningProvider
{
    public static Config Selection { get; } = ConfigurationFactory.ParseString(
        $"akka.cluster.downing-provider-class = \"{typeof(MajorityDowningProvider).FullName}, KvStore.Engine\"");

    public TimeSpan DownRemovalMargin => TimeSpan.FromMilliseconds(Setup.Policy.StableAfterMs);

    public Props DowningActorProps => Props.Create<DowningActor>(cluster, Setup);

    private DowningSetup Setup => system.Settings.Setup.Get<DowningSetup>().Value;
}

/// <summary>Connects the downing provider of each membership to its node.</summary>
internal sealed class DowningSetup(DowningPolicy policy, Func<Address, TimeSpan, bool> hasHeard) : Setup
{
    public DowningPolicy Policy => policy;

    /// <summary>Whether a process at that address is in contact. One that wants to join asks every second.</summary>
    public bool IsCalling(Address address) => hasHeard(address, TimeSpan.FromMilliseconds(DowningRule.SilenceMs));
}
