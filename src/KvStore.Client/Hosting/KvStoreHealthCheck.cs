using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace KvStore.Client;

/// <summary>Reads a key at the client's level. A node without a majority would still answer PING.</summary>
internal sealed class KvStoreHealthCheck(KvClient client) : IHealthCheck
{
    private const string Key = "kvstore:health";

    public async Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        try
        {
            await client.ExistsAsync(Key, cancellationToken).ConfigureAwait(false);
            return HealthCheckResult.Healthy($"{client.Endpoint} serves");
        }
        catch (KvErrorException error) when (error.Code == "NOPERM")
        {
            return HealthCheckResult.Healthy($"{client.Endpoint} answers; to check its majority, allow EXISTS {Key}");
        }
        catch (KvException error)
        {
            return new HealthCheckResult(context.Registration.FailureStatus, error.Message, error);
        }
    }
}
