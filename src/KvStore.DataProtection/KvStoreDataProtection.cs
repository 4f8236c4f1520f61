using KvStore.Client;
using KvStore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.Extensions.DependencyInjection;

namespace Microsoft.AspNetCore.DataProtection;

/// <summary>Adds KvStore to ASP.NET Core Data Protection.</summary>
public static class KvStoreDataProtection
{
    /// <summary>
    /// Stores the key ring in KvStore, so that all copies of an application accept each other's cookies. It needs
    /// <c>AddKvStoreClient</c> or <c>AddKvStoreNode</c>.
    /// </summary>
    /// <param name="builder">The result of <c>AddDataProtection</c>.</param>
    /// <param name="key">The list, which <c>PersistKeysToStackExchangeRedis</c> can share.</param>
    public static IDataProtectionBuilder PersistKeysToKvStore(
        this IDataProtectionBuilder builder, string key = "DataProtection-Keys")
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(key);
        builder.Services.AddOptions<KeyManagementOptions>()
            .Configure<KvClient>((options, client) => options.XmlRepository = new KeyRingList(client, key));
        return builder;
    }
}
