using System.Collections;
using KvStore.Hocon;
using KvStore.Host.Configuration;

namespace KvStore.Host.Tests.Configuration;

/// <summary>The host knows every setting of the engine, so that a typo is an error.</summary>
public sealed class UnknownSettingTests
{
    [Theory]
    [InlineData("akka.remote.dot-nety.tcp.port=1", "dot-nety is not a setting; did you mean akka.remote.dot-netty?")]
    [InlineData("akka.cluster.sed-nodes=[]", "did you mean akka.cluster.seed-nodes?")]
    [InlineData("akka.remote.dot-netty.tcp.secret=x", "akka.remote.dot-netty.tcp.secret is not a setting")]
    public void A_typo_below_akka_is_refused(string setting, string says) =>
        Should.Throw<HoconException>(() => Load(setting)).Message.ShouldContain(says);

    [Theory]
    [InlineData("akka.actor.deployment={ \"/node/store\" { dispatcher = akka.actor.store-dispatcher } }")]
    [InlineData("akka.cluster.failure-detector.threshold=12")]
    public void What_the_engine_reads_is_not(string setting) => Load(setting).ShouldNotBeEmpty();

    private static string Load(string setting) =>
        HostConfiguration.Load(new NodeArguments(null, null, null, null, [], [setting]), new Hashtable());
}
